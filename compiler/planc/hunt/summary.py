"""What a hunt says at its end: what it found, what it visited, and what it never did."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from planc.cli.hunt_progress import line
from planc.exit_status import CANNOT_RUN, CLEAN, FINDINGS, INCONCLUSIVE
from planc.hunt.base_scenario import Start
from planc.hunt.search import CONCLUSIVE, Score
from planc.hunt.state_coverage import Visited

_IN_VAIN = {"inconclusive": "inconclusive", "error": "that could not run", "skipped": "skipped"}
_ON_REQUEST = ("crash", "lose_unsynced", "skew")


def status(score: Score) -> int:
    if score.finds or score.kept:
        return FINDINGS
    if any(score.verdicts[each] for each in CONCLUSIVE):
        return INCONCLUSIVE if score.unsteady else CLEAN
    unable = score.reasons and not score.verdicts["inconclusive"]
    return CANNOT_RUN if unable else INCONCLUSIVE


def lines(score: Score, visited: Visited, starts: Sequence[Start]) -> Iterator[str]:
    arenas = [arena for start in starts for arena in start.arenas]
    roles: dict[str, frozenset[str]] = {}
    for arena in arenas:
        roles |= {role: roles.get(role, frozenset()) | arena.drawn for role in arena.roles}
    if visited.strikes:
        yield from (f"never: {each}" for each in visited.never(roles))
    if spared := [each for each in _ON_REQUEST if not any(each in arena.drawn for arena in arenas)]:
        names = ", ".join(spared).replace("_", " ")
        yield f"not tried: {names}; a scenario that has one allows it, and so does `hunt.faults`"
    if not any(each.has_checks for each in starts):
        yield "these scenarios state no guarantee: only that no node ends by itself was asked"
    yield line(score)
    for place, reason in score.unusable.items():
        yield f"left out: {place}: {reason}"
    if score.again:
        yield f"{score.again} broke again what a find breaks"
    for verdict, words in _IN_VAIN.items():
        if verdict in score.reasons:
            # Where several things were in the way, the first says enough.
            reason = score.reasons[verdict].partition("; ")[0]
            yield f"{score.verdicts[verdict] or 'some'} {words}, the last: {reason}"
    for each in score.unsteady:
        yield f"seen once, and not again: `{each.text}`: {each.measured}"
    for path, broken in score.kept.items():
        yield f"found before: {path}: `{broken}` does not hold"
    ends = {
        CLEAN: "nothing was found",
        INCONCLUSIVE: "nothing was proved",
        CANNOT_RUN: "nothing could run",
    }
    yield from filter(None, [ends.get(status(score))])


def page(score: Score, visited: Visited, starts: Sequence[Start], command: str) -> Iterator[str]:
    """Yield the same as Markdown, with how often each fault met each role."""
    yield from ("# Hunt", "", f"`{command}`", "")
    yield from (
        f"- found `{each.path}`: `{each.broken.text}` does not hold" for each in score.finds
    )
    yield from (f"- {' '.join(each.split())}" for each in lines(score, visited, starts))
    arenas = [arena for start in starts for arena in start.arenas]
    roles = sorted({role for _, role in visited.strikes}.union(*(each.roles for each in arenas)))
    kinds = sorted({kind for kind, _ in visited.strikes}.union(*(each.drawn for each in arenas)))
    yield from (
        "",
        "## Visited",
        "",
        f"{len(visited.states):,} states. Nodes that were struck:",
        "",
    )
    yield f"| fault | {' | '.join(roles)} |"
    yield "| --- |" + " ---: |" * len(roles)
    for kind in kinds:
        counts = (str(visited.strikes[kind, role] or "never") for role in roles)
        yield f"| {kind.replace('_', ' ')} | {' | '.join(counts)} |"
