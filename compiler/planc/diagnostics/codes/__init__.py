"""Registry of the compiler's diagnostic codes, loaded from the TOML files in this directory.

A code is permanent: it is never reused or renumbered. `planc explain` prints its text, and the
manual has an index.

    PLC00xx source     encoding, size and hidden characters of a file
    PLC01xx syntax     syntax errors
    PLC02xx names      names and `use`
    PLC03xx types      types and units
    PLC04xx declarations
    PLC05xx scenarios  scenarios, faults, expectations
    PLC06xx backends   missing backend capabilities
    PLC07xx compile    writing and comparing generated modules
    PLC08xx diff       changes reported by `planc diff`
    PLC09xx compose    Compose files and `extend`; from PLC0960, flows, forms and streams

Each entry is a table keyed by its code. It has a `name` (a permanent slug), a `title` (one line)
and `explain` (Markdown with the meaning, an example and the fix).
"""

from collections.abc import Iterable
from dataclasses import dataclass
from functools import cache
from pathlib import Path
lazy import tomllib


@dataclass(frozen=True, slots=True)
class Code:
    code: str
    name: str
    title: str
    explain: str
    range: str
    """The stem of the TOML file that defines the code, such as "syntax"."""


@cache
def all_codes() -> dict[str, Code]:
    """Return all codes, keyed and sorted by number."""
    found: dict[str, Code] = {}
    for file in sorted(Path(__file__).parent.glob("*.toml")):
        for number, row in tomllib.loads(file.read_text("utf-8")).items():
            explain = row["explain"].strip("\n").rstrip() + "\n"
            found[number] = Code(number, row["name"], row["title"], explain, file.stem)
    return dict(sorted(found.items()))


_REGISTERED: dict[str, Code] = {}


def register_codes(codes: Iterable[Code]) -> None:
    """Register codes that are not in the catalogue, such as lint rules, for the renderers."""
    _REGISTERED.update((each.code, each) for each in codes)


def code_of(code: str) -> Code | None:
    """Return the catalogue entry or the registered entry for a code."""
    return all_codes().get(code) or _REGISTERED.get(code)


def find_code(code_or_name: str) -> Code | None:
    """Find a code by its number ("PLC0101", any case) or by its name ("missing-unit")."""
    wanted = code_or_name.strip()
    if found := all_codes().get(wanted.upper()):
        return found
    return next((code for code in all_codes().values() if code.name == wanted.lower()), None)
