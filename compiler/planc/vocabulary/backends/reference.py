"""Generator of docs/reference/backends.md, the table of backends and capabilities.

python -m planc.vocabulary.backends.reference FOLDER
"""

import argparse
from collections import defaultdict
from collections.abc import Iterable, Mapping
from pathlib import Path

from planc.vocabulary.backends import BACKENDS, CAPABILITIES, Mode
from planc.vocabulary.backends.docker_differences import DIFFERENCES
from planc.vocabulary.faults import FAULTS
from planc_vocabulary.fault_definition import Support
from planc_vocabulary.phrases import backquoted

FILE = "backends.md"
OTHER_FEATURES = {
    "on_port": "`on port NAME` after a fault of links",
    "at_step": "`before` or `after` an I/O step, as an option of a fault",
    "probe": "expectations on `memory`, `files`, ...",
    "ipv6": "`{node.ip6}`",
    "multicast": "multicast and broadcast datagrams",
    "retransmit": "`retransmit D` of a cluster",
    "file_view": "overlays of the host's files, in place of copies",
}
"""The plan features that require a capability that is not a fault."""
_LOCAL_MODES = BACKENDS["local"].modes
_MARKS = {"exact": "exact", "approximate": "approx.", "not possible": "-"}
_EXAMPLE = """plan "A crash and a memory limit"

use "systems/register.plan"

scenario "a crash" {
  crash register for 1s
  eventually within 5s  ready(register)
}

scenario "little memory" {
  limit memory of register to 64MiB
  expect call kv.write("a", "1")
}
"""
_PAGE = """# Backends

<!-- Made from compiler/planc/vocabulary/backends: python -m planc.vocabulary.backends.reference -->

A backend runs the nodes of a scenario. Each scenario runs on the first of `sim`, `local` and
`docker` that can run it, unless `--on` or a profile chooses one.

{backends}

The same plan runs on each of them, but not every backend has every fault. The simulator can crash a
node, and cannot limit its memory:

<!-- before: planc init demo && cd demo && echo 'backend: sim' > planc.yaml -->
```plan title="plans/memory.plan"
{example}```

```console
$ planc run plans/memory.plan --on sim || echo "status $?"
...
  inconclusive: backend 'sim' cannot limit memory
...
1 inconclusive (1 could not run), 1 passed in 1.0 s on sim, seed 0
...
status 3
```

Without `--on sim`, the second scenario runs on `local`. A scenario that cannot run is inconclusive,
unless its plan leaves the backend out with `only on` or `skip on`. The [gate](../gates.md#gates)
`unavailable-rate` tolerates a share of such scenarios. `planc check --on sim` reports them before a
run, and `planc doctor` shows which backends work on this host.

`backend` in planc.yaml names the first backend to try: with `local`, no scenario is simulated. With
any other backend, such as `external`, planc tries only that one. A scenario is skipped if its
`only on` or `skip on` leaves no backend to try.

Use `sim` for a Python service: it is fast, and a seed repeats a run exactly. A scenario fails there
if its nodes exceed [their budget](../gates.md#the-budget-of-a-run), as in a livelock. Use `local`
for any other program, and `docker` for images. A package can [add a
backend](python-api.md#plug-ins).

## Capabilities

*exact* means that the system cannot distinguish the fault from a real one. *approx.* means that
there is [a difference](#edge-cases), and *-* that the backend cannot run the scenario. In the
statements, `T` stands for nodes, `D` for a duration, `S` for a string, `R` for a bandwidth, and `N`
and `P` for numbers.

{capabilities}

## Network modes

The table above shows `local` in its best *network mode*. It uses the first of these modes that the
host allows, or the one that `PLANC_NETWORK_MODE` names.

{modes}

## Evidence that a fault had an effect

A fault can be applied without having an effect, which makes its scenario inconclusive. A backend
therefore counts the packets, connections or system calls that each fault affects. A fault of
processes or pods, and a hook, only has to be applied. These faults are counted differently:

{effects}

## How docker differs from local

A plan behaves the same on both backends, except as follows. `planc check --on docker` adds a note
with advice where it can see that a plan depends on one of these differences. On `docker`:

{differences}

## Edge cases

{edge_cases}
"""


def render() -> str:
    effects = {kind: row.effect for kind, row in FAULTS.items() if row.effect}
    return _PAGE.format(
        example=_EXAMPLE,
        backends="\n".join(f"- `{name}`: {each.title}" for name, each in BACKENDS.items()),
        capabilities=_table(["capability", "statements", *BACKENDS], map(_fits, CAPABILITIES)),
        modes=_table(["mode", "mechanism", "needs", "lacks"], map(_mode, _LOCAL_MODES)),
        effects=_grouped({kind: e.caveat for kind, e in effects.items() if not e.is_evident}),
        differences="\n".join(
            f"- {each.subject} {each.on_docker}" for each in DIFFERENCES.values()
        ),
        edge_cases="\n\n".join(f"{title}:\n\n{_grouped(notes)}" for title, notes in _edge_cases()),
    )


def _fits(capability: str) -> list[str]:
    marks = [_MARKS[each.modes[0].support[capability].fit] for each in BACKENDS.values()]
    return [f"`{capability}`", _statements(capability), *marks]


def _mode(mode: Mode) -> list[str]:
    lacking = _LOCAL_MODES[0].capabilities - mode.capabilities
    names = ", ".join(backquoted(each for each in CAPABILITIES if each in lacking))
    return [f"`{mode.name}`", mode.title, mode.needs, names or "nothing"]


def _edge_cases() -> list[tuple[str, dict[str, str]]]:
    """Return the notes of each backend and mode, without repeating those that are shared."""
    notes = {mode.name: _notes(mode) for each in BACKENDS.values() for mode in each.modes}
    local = _notes(_LOCAL_MODES[0])
    shared = dict(local.items() & notes["docker"].items())

    def own(name: str, known: Mapping[str, str]) -> dict[str, str]:
        return dict(notes[name].items() - known.items())

    groups = [("On `local` and `docker`", shared)]
    groups += [(f"On `{name}`", own(each.modes[0].name, shared)) for name, each in BACKENDS.items()]
    groups += [(f"In the mode `{mode.name}`", own(mode.name, local)) for mode in _LOCAL_MODES]
    return [(title, each) for title, each in groups if each]


def _notes(mode: Mode) -> dict[str, str]:
    return {name: note for name, support in mode.support.items() if (note := _note(support))}


def _note(support: Support) -> str:
    return support.means if support.fit == "approximate" else support.limit


def _grouped(notes: Mapping[str, str]) -> str:
    """Return a list with one item for all the capabilities that have the same note."""
    names = defaultdict(list)
    for capability in CAPABILITIES:
        if note := notes.get(capability):
            names[note].append(capability)
    return "\n".join(f"- {', '.join(backquoted(each))}: {note}" for note, each in names.items())


def _statements(capability: str) -> str:
    forms = [
        fault.form.replace("|", "\\|")
        for fault in FAULTS.values()
        if fault.capability == capability
    ]
    return "; ".join(f"`{form}`" for form in forms) or OTHER_FEATURES[capability]


def _table(head: list[str], rows: Iterable[list[str]]) -> str:
    return "\n".join(f"| {' | '.join(cells)} |" for cells in (head, ["---"] * len(head), *rows))


def main(folder: Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    (folder / FILE).write_text(render(), "utf-8")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(
        "python -m planc.vocabulary.backends.reference", description="Write the table of backends."
    )
    parser.add_argument("folder", type=Path, help="output directory, such as docs/reference")
    main(parser.parse_args().folder)
