"""Generator of docs/reference/backends.md, the table of backends and capabilities.

python -m planc.vocabulary.backends.reference FOLDER
"""

from __future__ import annotations

import argparse
from itertools import groupby
from pathlib import Path

from planc.vocabulary.backends import BACKENDS, CAPABILITIES, Mode
from planc.vocabulary.backends.effect_counters import EFFECT_COUNTERS
from planc.vocabulary.faults import FAULTS

FILE = "backends.md"
BESIDE_FAULTS = {
    "probe": "expectations on `memory`, `files`, ...",
    "ipv6": "`{node.ip6}`",
    "multicast": "multicast and broadcast datagrams",
    "retransmit": "`retransmit D` of a cluster",
}
"""The plan features that require a capability that is not a fault."""
_MARKS = {"exact": "exact", "approximate": "approx.", "not possible": "-"}
_HEAD = """# Backends: what can be done on which

<!-- Made from compiler/planc/vocabulary/backends: python -m planc.vocabulary.backends.reference -->

*exact*: to the system it is the real thing. *approx.*: it has the effect, with the difference that
is named below. *-*: not possible; scenarios that need it are skipped with the reason, and `planc
check --on BACKEND` lists them before.

`local` takes the best of four *rungs*, by what the machine allows: `planc doctor` names it, and
what would make a better one possible. The conformance suite exercises each ability on each rung.
"""

_SIGNS = """
## What shows that a system met a fault

A fault can take hold without an effect: nobody who keeps a connection notices that new ones are
refused. So planc proves two things, that a fault took hold and that the system met it, and tells
both in the report and in summary.json (`hold`, `met`). A fault that nothing met makes its scenario
*inconclusive*, with what would change that. Where nothing can be counted, the first proof has to
do; so it is for hooks, such as `make T lie`.

| ability | what is counted while it holds | where not |
| --- | --- | --- |"""


def render() -> str:
    columns = [(_title(name, rung), rung) for name, rung in _rungs()]
    lines = [_HEAD, _row(["ability", "statements", *(title for title, _ in columns)])]
    lines.append(_row(["---"] * (len(columns) + 2)))
    for capability in CAPABILITIES:
        fits = [_MARKS[rung.ways[capability].fit] for _, rung in columns]
        lines.append(_row([f"`{capability}`", _statements(capability), *fits]))
    lines.append(_SIGNS)
    lines += [
        _row([f"`{a}`", sign.counted or "-", sign.but]) for a, sign in EFFECT_COUNTERS.items()
    ]
    for name, backend in BACKENDS.items():
        lines += ["", f"## {name}: {backend.title}", ""]
        if len(backend.rungs) > 1:
            lines += ["| mode | mechanism | requirement |", "| --- | --- | --- |"]
            lines += [_row([f"`{r.name}`", r.title, r.needs]) for r in backend.rungs]
            lines.append("")
        lines += [line for capability in CAPABILITIES for line in _means(capability, backend.rungs)]
    return "\n".join(lines) + "\n"


def _rungs() -> list[tuple[str, Mode]]:
    return [(name, rung) for name, backend in BACKENDS.items() for rung in backend.rungs]


def _title(backend: str, rung: Mode) -> str:
    return backend if rung.name == backend else f"{backend}: {rung.name}"


def _statements(capability: str) -> str:
    forms = [
        word.form.replace("|", "\\|") for word in FAULTS.values() if word.capability == capability
    ]
    return "; ".join(f"`{form}`" for form in forms) or BESIDE_FAULTS[capability]


def _means(capability: str, rungs: tuple[Mode, ...]) -> list[str]:
    """Return one line for each group of adjacent modes that have the same support."""
    groups = [(way, [*alike]) for way, alike in groupby(rungs, lambda rung: rung.ways[capability])]
    if len(groups) == 1:
        way = groups[0][0]
        return [f"- `{capability}`, {way.fit}: {way.means}"]
    return [
        f"- `{capability}` in {', '.join(rung.name for rung in alike)}, {way.fit}: {way.means}"
        for way, alike in groups
    ]


def _row(cells: list[str]) -> str:
    return f"| {' | '.join(cells)} |"


def main(folder: Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    (folder / FILE).write_text(render(), "utf-8")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(
        "python -m planc.vocabulary.backends.reference", description="Write the table of backends."
    )
    parser.add_argument("folder", type=Path, help="output directory, such as docs/reference")
    main(parser.parse_args().folder)
