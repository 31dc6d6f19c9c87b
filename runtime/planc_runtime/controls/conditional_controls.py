"""Derivation of the conditional defects that an expectation must detect, from its plain ones."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import replace

from planc_runtime.controls.condition_gate import ANSWERS
from planc_runtime.controls.detection_requirement_types import Requirement, Requirements
from planc_runtime.controls.run_interface import Run
from planc_runtime.history.operation_kinds import CONNECT, is_stream_event, kind_of
from planc_vocabulary.controls.conditions import CONDITIONS, OVERLAP, RESTART, RETRY, SOMETIMES


def with_conditions(requirements: Requirements, provoked: Mapping[str, bool]) -> Requirements:
    """Add one requirement for each condition that concerns both the expectation and the run."""
    plain = {
        each.control: each for each in requirements.items if each.relevant and not each.obstacle
    }

    def added() -> Iterator[Requirement]:
        for when in requirements.conditions:
            usable = [plain[name] for name in CONDITIONS[when].controls if name in plain]
            if usable and when in provoked:
                settings = replace(usable[0].settings, when=when)
                yield replace(usable[0], settings=settings, shared=True, provoked=provoked[when])

    return replace(requirements, items=(*requirements.items, *added()))


def provoked_conditions(run: Run) -> dict[str, bool]:
    """Return the conditions that the run so far calls for, and whether it has produced each."""
    found = {SOMETIMES: True, OVERLAP: True}
    if any(node.starts > 1 for node in run.nodes()):
        found[RESTART] = True
    if _has_retries(run):
        found[RETRY] = True
    return found


def _has_retries(run: Run) -> bool:
    operations = [each for each in run.history if each.workload]
    connections = Counter(o.process for o in operations if kind_of(o) == CONNECT and o.succeeded)
    return max(connections.values(), default=0) > 1 or any(
        each.reply_class not in ANSWERS for each in operations if not is_stream_event(each)
    )
