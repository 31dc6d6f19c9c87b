"""The steps on which a trigger falls back if a fix has removed or renamed the step that it names.

The steps that came in its place are known only after a run, and a change may have moved the bug to
any of them. Each therefore gets the fault in a run of its own.

In one operation, a start or a stop, a step on a file falls back on the steps on files, and a
message on the messages. The others count if there are none. In a longer load, only the steps on a
copy that is renamed to the named file count, and the rare ones with the same verb or a related file
name. If a start makes no step, the fault comes after it.
"""

from collections import Counter
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace
from pathlib import PurePosixPath
from typing import NamedTuple

from planc_runtime.interfaces.io_steps import StepPattern
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.statements.actions import AtStep, Fault
from planc_vocabulary.faults import HEALED_BY_START
from planc_vocabulary.io_steps import Moment, Verb

_FEW = 12
_RARE_SHARE = 0.1
"""Under load, a rare step comes at most this often for each request, or only a few times."""


class Neighbour(NamedTuple):
    """A step of the same nodes as the one that a trigger names."""

    moment: Moment
    verb: Verb
    label: str
    occurrence: int


class Move(NamedTuple):
    step: Neighbour | None
    """None is the end of the statement's block."""
    text: str
    """The fault at that step."""


class Miss(NamedTuple):
    """A fault whose own step never came. It is plain data, because it leaves a run's process."""

    text: str
    moves: list[Move]
    """The most similar step comes first."""


@dataclass
class TriggerFallback:
    """What one run does with the triggers of a scenario, and what it learns about them."""

    moves: Mapping[SourceLocation | None, Move] = field(default_factory=dict)
    """The steps that replace those of some statements."""
    misses: dict[SourceLocation | None, Miss] = field(default_factory=dict)

    def moved(self, fault: Fault) -> Fault:
        move = self.moves.get(fault.location)
        return fault if move is None else _at(fault, move.step)

    def note_miss(
        self,
        fault: Fault,
        label: str,
        seen: Mapping[StepPattern, int],
        copies: Collection[str] = (),
        *,
        has_started: bool,
    ) -> None:
        """`label` is the trigger's, and `has_started` says that the node has started meanwhile.

        `copies` are the files that were renamed to the one that the trigger names.
        """
        if (named := fault.trigger) is None:
            return
        steps: list[Neighbour | None] = [*_neighbours(fault.kind, named, label, seen, copies)]
        steps = [None] if has_started and not seen else steps
        moves = [Move(each, _at(fault, each).describe()) for each in steps]
        self.misses[fault.location] = Miss(fault.describe(), moves)


def _at(fault: Fault, step: Neighbour | None) -> Fault:
    if step is None or fault.trigger is None:
        return replace(fault, trigger=None)
    subject = fault.trigger.subject
    trigger = AtStep(step.moment, step.verb, step.label, subject, occurrence=step.occurrence)
    return replace(fault, trigger=trigger)


def _is_related(own: StepPattern, verb: Verb, label: str) -> bool:
    """Return whether a step has the same verb, or a file such as `orders.new` for `orders`."""
    if verb is own.verb or verb.is_message or own.verb.is_message:
        return verb is own.verb
    shorter, longer = sorted((_stem(own.label), _stem(label)), key=len)
    return bool(shorter) and longer.startswith(shorter)


def _stem(path: str) -> str:
    return PurePosixPath(path).name.lstrip(".").partition(".")[0]


def _neighbours(
    kind: str,
    named: AtStep,
    own_label: str,
    seen: Mapping[StepPattern, int],
    copies: Collection[str],
) -> list[Neighbour]:
    counts: Counter[tuple[Verb, str]] = Counter()
    for pattern, count in seen.items():
        counts[pattern.verb, pattern.label] += count
    requests = max((count for (verb, _), count in counts.items() if verb.is_message), default=0)
    if requests > _FEW:
        own = StepPattern("", named.verb, own_label)
        if any(own.matches("", verb, [label], "") for verb, label in counts):
            # No fix has removed the step. A slower host only makes it less often.
            return []
        # The load may have been too short for a compaction. Its routine steps prove nothing then.
        limit = max(_FEW, _RARE_SHARE * requests)
        rare = (step for step, count in counts.items() if count <= limit)
        related = [step for step in rare if _is_related(own, *step)]
        # A copy that replaces the named file has taken over its steps, however often they come.
        related += (step for step in counts if step[1] in copies)
        counts = Counter({step: counts[step] for step in related})
    similar = [each for each in counts if each[0].is_message == named.verb.is_message]
    if not similar and requests <= _FEW:
        similar = [*counts]
    similar.sort(key=lambda each: (each[0] is not named.verb, counts[each]))
    wanted = named.occurrence if isinstance(named.occurrence, int) else 1
    return [
        Neighbour(
            # A node that goes down after each step leaves every state, including the last.
            Moment.AFTER if kind in HEALED_BY_START and verb is not named.verb else named.moment,
            verb,
            label,
            min(wanted, counts[verb, label]),
        )
        for verb, label in similar
    ]
