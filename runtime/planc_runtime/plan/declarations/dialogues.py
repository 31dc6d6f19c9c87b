"""Declarations of dialogues: the messages that open a WebSocket and keep it alive."""

from dataclasses import dataclass
from typing import Any

from planc_runtime.plan.declarations.requests import NOTHING
from planc_runtime.plan.location import SourceLocation, caller_location


@dataclass(frozen=True, eq=False, slots=True)
class DialogueStep:
    json: Any
    body: Any
    when: Any
    until: Any
    every: float | None
    location: SourceLocation | None


def dialogue_step(
    *,
    json: Any = NOTHING,
    body: Any = None,
    when: Any = None,
    until: Any = None,
    every: float | None = None,
) -> DialogueStep:
    """Describe a step that waits `until` a message arrives, or that sends `json` or `body`.

    It sends once, unless it has `when` or `every`.
    """
    return DialogueStep(json, body, when, until, every, caller_location())
