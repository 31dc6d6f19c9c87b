"""Replacement of every message of the runtime by one text, at the types that carry messages."""

from typing import Any

import pytest

from planc_runtime.checkers.measures.measurement import Measurement
from planc_runtime.errors import PlancError
from planc_runtime.history import Operation, Verdict
from planc_runtime.interfaces.client import Reply
from planc_runtime.results import summary
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.json_record import Record

_ASSIGNED = {Reply: ("error",), Operation: ("error",), PlancError: ("message", "help")}
_CONSTRUCTED = {Verdict: ("measured", "wanted", "evidence"), Measurement: ("reason", "note")}
_RECORDED = {
    summary.ExpectationSummary: ("measured", "wanted", "evidence", "log_lines"),
    FaultSummary: ("proof", "healed", "effect"),
    summary.OmissionSummary: ("reason",),
    summary.Reason: ("text",),
    summary.ScenarioSummary: ("because", "remarks"),
}


def reword(patch: pytest.MonkeyPatch, text: str) -> None:
    """Make every message that is not empty read `text`."""

    def reworded(message: Any) -> Any:
        if isinstance(message, list | tuple):
            return [text for _ in message]
        return text if message else message

    def on_assignment(carrier: Any, names: tuple[str, ...]) -> None:
        assign = carrier.__setattr__

        def __setattr__(self: Any, name: str, value: Any) -> None:
            assign(self, name, reworded(value) if name in names else value)

        patch.setattr(carrier, "__setattr__", __setattr__)

    def on_construction(carrier: Any, names: tuple[str, ...]) -> None:
        construct = carrier.__init__

        def __init__(self: Any, *arguments: Any, **keywords: Any) -> None:
            construct(self, *arguments, **keywords)
            for name in names:
                object.__setattr__(self, name, reworded(getattr(self, name)))

        # Pydantic would otherwise call this function whenever it validates a record.
        __init__.__pydantic_base_init__ = issubclass(carrier, Record)  # type: ignore[attr-defined]
        patch.setattr(carrier, "__init__", __init__)

    for carrier, names in (_ASSIGNED | _RECORDED).items():
        on_assignment(carrier, names)
    for carrier, names in (_CONSTRUCTED | _RECORDED).items():
        on_construction(carrier, names)
