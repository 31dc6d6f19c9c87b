"""Generator of docs/reference/backends.md, the table of backends and capabilities.

python -m planc.vocabulary.backends.reference FOLDER
"""

from __future__ import annotations

import argparse
from itertools import groupby
from pathlib import Path

from planc.vocabulary.backends import BACKENDS, CAPABILITIES, Mode
from planc.vocabulary.backends.docker_differences import DIFFERENCES
from planc.vocabulary.backends.effect_counters import EFFECT_COUNTERS
from planc.vocabulary.faults import FAULTS

FILE = "backends.md"
OTHER_FEATURES = {
    "on_port": "`on port NAME` after a fault of links",
    "at_step": "`before` or `after` a step, as an option of a fault",
    "probe": "expectations on `memory`, `files`, ...",
    "ipv6": "`{node.ip6}`",
    "multicast": "multicast and broadcast datagrams",
    "retransmit": "`retransmit D` of a cluster",
}
"""The plan features that require a capability that is not a fault."""
_MARKS = {"exact": "exact", "approximate": "approx.", "not possible": "-"}
_HEAD = """# Backends and their capabilities

<!-- Made from compiler/planc/vocabulary/backends: python -m planc.vocabulary.backends.reference -->

The table shows how each backend supports each capability:

- *exact* means that the system cannot distinguish the fault from a real one.
- *approx.* means that the fault has the intended effect, with the difference that is listed below.
- *-* means that it is not possible. A scenario that needs it is skipped with the reason, and
  `planc check --on BACKEND` lists such scenarios before a run.

The `local` backend uses the best of four *network modes* that the host allows. `planc doctor` names
the mode and the fix that would enable a better one, and `PLANC_NETWORK_MODE` forces a mode. The
conformance suite tests each capability in each mode. To add a backend, see
[Write a backend](../how-to/write-a-backend.md).
"""
_EFFECTS = """
## Evidence that a fault had an effect

A fault can be applied without having an effect. For example, a client that keeps its connection
open never notices that new connections are refused. planc therefore verifies both that a fault was
applied and that it had an effect, and records both in the report and in summary.json (`hold`,
`met`). A fault without an effect makes its scenario *inconclusive*, and the report suggests a fix.
If nothing can be counted, it is enough that the fault was applied. This also applies to hooks, such
as `make T lie`.

| capability | what is counted while the fault is active | exceptions |
| --- | --- | --- |"""
_DIFFERENCES = """
## How docker differs from local

Apart from the capabilities above, a plan behaves the same on both backends, except as follows.
`planc check --on docker` adds a note where a plan first depends on one of these differences.

| subject | on `local`, they | on `docker`, they | advice | `check` reports it for |
| --- | --- | --- | --- | --- |"""


def render() -> str:
    columns = [(_title(name, mode), mode) for name, mode in _modes()]
    lines = [_HEAD, _row(["capability", "statements", *(title for title, _ in columns)])]
    lines.append(_row(["---"] * (len(columns) + 2)))
    for capability in CAPABILITIES:
        fidelities = [_MARKS[mode.support[capability].fit] for _, mode in columns]
        lines.append(_row([f"`{capability}`", _statements(capability), *fidelities]))
    lines.append(_EFFECTS)
    lines += [
        _row([f"`{a}`", counter.counted or "-", counter.caveat])
        for a, counter in EFFECT_COUNTERS.items()
    ]
    for name, backend in BACKENDS.items():
        lines += ["", f"## {name}: {backend.title}", ""]
        if len(backend.modes) > 1:
            lines += ["| mode | mechanism | requirement |", "| --- | --- | --- |"]
            lines += [_row([f"`{r.name}`", r.title, r.needs]) for r in backend.modes]
            lines.append("")
        lines += [
            line
            for capability in CAPABILITIES
            for line in _support_lines(capability, backend.modes)
        ]
    lines.append(_DIFFERENCES)
    lines += [
        _row([row.subject.rstrip(","), *row[1:4], row.reported_for or "-"])
        for row in DIFFERENCES.values()
    ]
    return "\n".join(lines) + "\n"


def _modes() -> list[tuple[str, Mode]]:
    return [(name, mode) for name, backend in BACKENDS.items() for mode in backend.modes]


def _title(backend: str, mode: Mode) -> str:
    return backend if mode.name == backend else f"{backend}: {mode.name}"


def _statements(capability: str) -> str:
    forms = [
        fault.form.replace("|", "\\|")
        for fault in FAULTS.values()
        if fault.capability == capability
    ]
    return "; ".join(f"`{form}`" for form in forms) or OTHER_FEATURES[capability]


def _support_lines(capability: str, modes: tuple[Mode, ...]) -> list[str]:
    """Return one line for each group of adjacent modes that have the same support."""
    groups = [
        (support, [*grouped_modes])
        for support, grouped_modes in groupby(modes, lambda mode: mode.support[capability])
    ]
    if len(groups) == 1:
        support = groups[0][0]
        return [f"- `{capability}`, {support.fit}: {support.means}"]
    return [
        f"- `{capability}` in {', '.join(m.name for m in grouped_modes)}, "
        f"{support.fit}: {support.means}"
        for support, grouped_modes in groups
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
