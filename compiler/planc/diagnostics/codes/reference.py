"""Generator of docs/reference/diagnostics.md, the index of the catalogue of codes.

Each code is its own anchor, so a link such as `diagnostics.md#plc0301` is permanent.

    python -m planc.diagnostics.codes.reference FOLDER
"""

from __future__ import annotations

import argparse
from itertools import groupby
from pathlib import Path

from planc.diagnostics.codes import Code, all_codes

FILE = "diagnostics.md"
_HEAD = """# Diagnostics

<!-- Made from compiler/planc/diagnostics/codes: python -m planc.diagnostics.codes.reference -->

`planc check` finds the errors of a plan without running it:

<!-- brings: compiler/planc/optional/cli/starter as . -->
```plan title="plans/unit.plan"
plan "A mistake"

scenario "it waits" {
  wait 5
}
```

<!-- status: 1 -->
```console
$ planc check plans/unit.plan
error[PLC0301]: the duration of `wait` must be a duration, but this is a number
 --> plans/unit.plan:4:8
...
  = help: add a unit, such as `ms`, `s` or `min`
...
```

Each diagnostic has a permanent code and name, which this page lists. `planc explain PLC0301` or
`planc explain missing-unit` prints its causes, an example and the remedy.
"""
_RANGES = {
    "source": "Source files",
    "syntax": "Syntax",
    "names": "Names",
    "types": "Types and units",
    "declarations": "Declarations",
    "scenarios": "Scenarios, faults, expectations",
    "backends": "Backends",
    "compile": "Generated modules",
    "diff": "Plan comparison",
    "grpc": "gRPC",
    "web": "Flows, forms and streams",
}


def render() -> str:
    codes = list(all_codes().values())
    parts = [_HEAD]
    for name, group in groupby(codes, lambda code: code.range):
        entries = list(group)
        first, last = entries[0].code, entries[-1].code
        parts += [f"## {_RANGES.get(name, name.capitalize())} ({first} to {last})\n"]
        parts += ["".join(_entry(code) for code in entries)]
    return "\n".join(parts).rstrip() + "\n"


def _entry(code: Code) -> str:
    return f'- <a id="{code.code.lower()}"></a>{code.code} `{code.name}`\n'


def main(folder: Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    (folder / FILE).write_text(render(), "utf-8")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(
        "python -m planc.diagnostics.codes.reference",
        description="Generate the diagnostics reference.",
    )
    parser.add_argument("folder", type=Path, help="output directory, such as docs/reference")
    main(parser.parse_args().folder)
