"""A start and a schedule as the text of a plan."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import pairwise

from planc.format import format_source
from planc.hunt.base_scenario import Load, Start
from planc.hunt.schedule import CALLS, Strike, duration
from planc_vocabulary.simulator_versions import CURRENT

FOUND = "Found by a hunt: "


@dataclass(frozen=True)
class Case:
    """One plan that a hunt runs."""

    start: Start
    strikes: tuple[Strike, ...]
    length: int | None
    """Milliseconds of the load that is struck; None where its operations are counted."""
    seed: int
    promises: tuple[str, ...] = ()
    """What must hold at all times beside what the start's own scenario says."""
    bug: str | None = None
    """The planted bug that is switched on."""
    simulator: int = CURRENT
    """The version of the simulator that the seed belongs to."""

    @property
    def steps(self) -> tuple[Strike, ...]:
        return tuple(each for each in self.strikes if each.is_step)


def write(
    case: Case,
    notes: Sequence[str] = (),
    allowed: Sequence[tuple[str, str]] = (),
    title: str = "",
) -> str:
    """Return the plan in the one style; `notes` are lines at its head.

    With a title it is another scenario than that it was made of, and covers nothing by itself.
    """
    start = case.start
    covers, title = ("", title) if title else (start.covers, start.title)
    lines = [f"# {note}" for note in notes]
    head = "\n".join((" {", *start.head, "}")) if start.head else ""
    lines += [f'plan "{FOUND}{title}"{head}', ""]
    body = [covers, f"catches {case.bug}" if case.bug else "", *start.settings, f"seed {case.seed}"]
    body += [f"simulator {case.simulator}"]
    body += [f'allow {rule} "{reason}"' for rule, reason in allowed]
    body += ["", *case.promises, *_steps(case)]
    body = _in_use(body, ())
    declared = _in_use(start.declarations, body)
    words = set(re.findall(r"\w+", " ".join((*declared, *body))))
    lines += [*(use for use, names in start.uses if names & words), ""]
    lines += [part for text in declared for part in (text, "")]
    # At the beginning of a line a cluster would be the plan's next declaration.
    lines += [f'scenario "{title}" {{', *(f"  {each}" for each in body), "}", ""]
    return format_source("\n".join(lines))


def _in_use(texts: Sequence[str], others: Sequence[str]) -> list[str]:
    """Leave out names that only served what is gone; a call stays, for what it does."""
    kept = list(texts)
    for at in reversed(range(len(kept))):
        found = re.match(r"(?:let|fault|client)\s+(\w+)\s*=?\s*(.*)", kept[at], re.DOTALL)
        rest = " ".join((*kept[:at], *kept[at + 1 :], *others))
        if found and not re.search(rf"(?<![\w.]){found[1]}\b", rest):
            kept[at : at + 1] = [found[2]] if found[2].startswith(CALLS) else []
    return kept


def _steps(case: Case) -> Iterator[str]:
    for at, step in enumerate(case.start.steps):
        if isinstance(step, str):
            yield step
        elif at == case.start.struck:
            yield from _load(step, case.length, case.strikes)
            yield ""
        else:
            yield from _load(step, None if step.length is None else int(step.length * 1000), ())


def _load(load: Load, length: int | None, strikes: Sequence[Strike]) -> Iterator[str]:
    lasts = "" if length is None else f" for {duration(length)}"
    rate = f" at {load.rate}" if load.rate else ""
    inside = [*_timeline(strikes), *load.checks]
    yield f"run {load.names}{lasts}{rate}" + (" {" if inside else "")
    if inside:
        yield from inside
        yield "}"


def _timeline(strikes: Sequence[Strike]) -> Iterator[str]:
    chain = [each for each in strikes if each.chained]
    for each in strikes:
        if each.chained and each is not chain[0]:
            continue
        text = "\n".join(_chain(chain)) if each.chained else each.text
        if "\n" in text:
            yield f"at {duration(each.at)} {{\n{text}\n}}"
        else:
            yield text if each.is_background else f"at {duration(each.at)} {text}"


def _chain(strikes: Sequence[Strike]) -> Iterator[str]:
    yield strikes[0].text
    for before, each in pairwise(strikes):
        if each.at > before.at:
            yield f"wait {duration(each.at - before.at)}"
        yield each.text
