"""A trial: the pairs of a seed, and the report of their outcomes."""

import itertools
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from fnmatch import fnmatchcase
from pathlib import Path

from .law import Pair, Verdict
from .runner import Outcome, write_project
from .variations import LAWS


def draw(seed: int, patterns: Sequence[str] = ("*",), *, real_time: bool = False) -> Iterator[Pair]:
    """Yield pairs without end, from each variation in turn whose `LAW/VARIATION` matches."""
    chosen = [
        (law, variation)
        for law in LAWS.values()
        for variation in (law.real_time_variations if real_time else law.variations)
        if any(fnmatchcase(f"{law.name}/{variation}", pattern) for pattern in patterns)
    ]
    for number in itertools.count() if chosen else ():
        for law, variation in chosen:
            yield law.draw(variation, seed, number)


def pair_named(name: str, seed: int) -> Pair:
    law, variation, number = name.split("/")
    return LAWS[law].draw(variation, seed, int(number))


def save(outcome: Outcome, folder: Path) -> None:
    """Write a pair as `first.plan` and `second.plan` of a project that is named after it."""
    pair = outcome.pair
    project = folder / pair.name.replace("/", ".")
    write_project(project, {"first": pair.first, "second": pair.second})
    (project / "README.md").write_text(
        f"{pair.law.statement} So {pair.law.demand}.\n\n"
        f"- plans/first.plan under `{pair.first.way}`: {outcome.first}\n"
        f"- plans/second.plan under `{pair.second.way}`: {outcome.second}\n"
    )


def report(outcomes: Sequence[Outcome]) -> Iterator[str]:
    """Yield the lines of two tables: the counts of each law, and the groups of violations."""
    yield "| law | pairs | decisive | first refused or in error | violations |"
    yield "| --- | ---: | ---: | ---: | ---: |"
    for law in LAWS:
        own = [each for each in outcomes if each.pair.law.name == law]
        firsts = Counter(each.first for each in own)
        invalid = firsts[Verdict.REFUSED] + firsts[Verdict.ERROR]
        decisive = sum(each.is_decisive for each in own)
        violations = sum(each.is_violation for each in own)
        yield f"| {law} | {len(own):,} | {decisive:,} | {invalid:,} | {violations:,} |"
    groups = defaultdict(list)
    for each in outcomes:
        if each.is_violation:
            pair = each.pair
            variation, _, number = pair.name.rpartition("/")
            groups[variation, pair.first.problem, f"{each.first}, {each.second}"].append(number)
    if groups:
        yield "\n| variation | problem | verdicts | numbers of the pairs |"
        yield "| --- | --- | --- | --- |"
    for group, numbers in sorted(groups.items()):
        yield f"| {' | '.join(group)} | {' '.join(numbers)} |"
