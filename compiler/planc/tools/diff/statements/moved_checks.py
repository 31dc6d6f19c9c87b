"""Detection of the checks of a momentary state that have changed places with a load or a fault."""

from collections.abc import Sequence
from enum import Enum, auto
from itertools import permutations

from planc import model as m
from planc.tools.diff.change import STRONGER, WEAKER, Verdict
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.conditions import stricter_edit_caveats, strictness
from planc.tools.diff.normalization.side_effects import expanded_parts
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc_vocabulary.faults import HEALING_FAULTS

Versions = tuple[m.Statement, m.Statement]
"""The old and the new version of a statement."""
Swap = tuple[Versions, Versions]
"""Two statements in their previous order."""

_CAVEAT = stricter_edit_caveats.always("the earlier state is no longer checked")


class _Role(Enum):
    CHECK = auto()
    DISTURBANCE = auto()


def report_moved_checks(differ: Differ, swaps: Sequence[Swap]) -> list[Swap]:
    """Report the first check that has moved in each direction. Return the unrelated swaps."""
    statements = {id(each[0]): each for swap in swaps for each in swap}
    role_of = {key: _shared_role(differ, each) for key, each in statements.items()}
    reported: dict[Verdict, Versions] = {}
    moved: set[int] = set()
    for first, second in swaps:
        for verdict, check, other in ((WEAKER, second, first), (STRONGER, first, second)):
            roles = role_of[id(check[0])], role_of[id(other[0])]
            # The line of an `at` says nothing about its order relative to other statements.
            is_ordered = isinstance(check[0], m.At) == isinstance(other[0], m.At)
            if is_ordered and roles == (_Role.CHECK, _Role.DISTURBANCE):
                reported.setdefault(verdict, check)
                moved.add(id(check[0]))
    for verdict, (old, new) in reported.items():
        places = ("after a load or a fault", "before a load or a fault")
        texts = places if verdict is WEAKER else places[::-1]
        subject = f"the place of `{differ.new.text(new.span)}`"
        differ.add(verdict, "order", subject, old, new, texts=texts, caveat=_CAVEAT)
    return [swap for swap in swaps if moved.isdisjoint(id(old) for old, _ in swap)]


def swaps_in_time(differ: Differ, statements: Sequence[Versions], scope: Scope) -> list[Swap]:
    """Return each two `at` statements whose times now have the opposite order."""
    timed = []
    for old, new in statements:
        if isinstance(old, m.At) and isinstance(new, m.At):
            before, after = map(strictness.numbers, differ.forms(old.when, new.when, scope))
            if before and after:
                timed.append(((old, new), before[0], after[0]))
    return [
        (one, other)
        for (one, was, now), (other, other_was, other_now) in permutations(timed, 2)
        if was < other_was and now > other_now
    ]


def _shared_role(differ: Differ, statement: Versions) -> _Role | None:
    before, after = _role(differ.old, statement[0]), _role(differ.new, statement[1])
    return before if before is after else None


def _role(side: Revision, statement: m.Statement) -> _Role | None:
    role = None
    for each in expanded_parts(side.declarations.get, statement):
        if isinstance(each, m.Expect | m.Eventually | m.Stays) or _runs_tests_once(side, each):
            role = _Role.CHECK
        elif isinstance(each, m.Run | m.Explore | m.ExploreTogether | m.Play) or (
            isinstance(each, m.FaultInjection) and each.name not in HEALING_FAULTS
        ):
            return _Role.DISTURBANCE
    return role


def _runs_tests_once(side: Revision, part: m.Part) -> bool:
    if not isinstance(part, m.Run) or part.duration is not None:
        return False
    return all(isinstance(side.declarations.get(each.key), m.Suite) for each in part.workloads)
