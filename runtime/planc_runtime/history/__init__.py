"""The operation history that checkers analyze: its data model, file formats and time windows.

A history is a checker's only input. It is recorded during the scenario, stored as one line per
operation, and can be checked again later from that file alone.
"""

from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.history.verdict import FaultWindow, Result, Verdict
from planc_runtime.history.windows import Intervals, Timeline, Window, WindowKind

__all__ = [
    "FaultWindow",
    "History",
    "Intervals",
    "Operation",
    "Outcome",
    "Result",
    "Timeline",
    "Verdict",
    "Window",
    "WindowKind",
]
