"""Compiler pipeline: from plan paths to modules, diagnostics and a scenario index.

    find plans -> use the cache if unchanged -> otherwise parse, analyse, emit -> cache

Commands and the pytest collector call `check` and `compile` instead of combining the phases
themselves. No expensive module is imported if no plan has changed.

Even `json`, `re`, `dataclasses`, `pathlib` and `hashlib` would double the time of such a command. A
test checks those imports.
"""

from planc.pipeline.compiler import check, compile, models
from planc.pipeline.generated_module_writer import OutputError, write
from planc.pipeline.module_drift import Drift, diff, drift
from planc.pipeline.result import PlanResult, Result

__all__ = [
    "Drift",
    "OutputError",
    "PlanResult",
    "Result",
    "check",
    "compile",
    "diff",
    "drift",
    "models",
    "write",
]
