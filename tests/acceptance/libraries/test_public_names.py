"""The names of the bundled libraries are public API, and the manual lists each of them.

`public_names.txt` has one line per name. Never remove or change a line. PLANC_UPDATE_GOLDEN=1 adds
the new ones.
"""

import os
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from planc import model as m
from planc.analysis.library_model_builder import library
from planc.cache import Inputs
from planc.pipeline.build import Build
from planc_host import bundled_libraries

PINNED = Path(__file__).with_name("public_names.txt")
MANUAL = Path(__file__).parents[3] / "docs/reference/libraries.md"


def names_of(declared: m.AnyDeclaration) -> Iterator[str]:
    head = f"{type(declared).__name__.lower()} {declared.name}"
    yield head
    if isinstance(declared, m.Service):
        for group in ("ports", "params", "roles", "plants"):
            for each in getattr(declared, group):
                yield f"{head} {group[:-1]} {each[0] if isinstance(each, tuple) else each.name}"
    elif isinstance(declared, m.Client):
        for each in declared.operations:
            yield f"{head} operation {each.name}/{len(each.parameters)}"


@pytest.fixture(scope="module")
def names(tmp_path_factory: pytest.TempPathFactory) -> set[str]:
    build = Build(Inputs(str(tmp_path_factory.mktemp("project"))), None)
    found = set()
    for name in bundled_libraries.names():
        path = bundled_libraries.path_of(f"planc/{name}")
        model = path and library(build.analyzer, path)
        assert model
        found.add(name)
        if bundled_libraries.written(path) == f"planc/{name}":
            found |= {f"{name} {line}" for each in model.declarations for line in names_of(each)}
    assert list(build.project.problems.all()) == []
    return found


def test_no_public_name_changes(names: set[str]) -> None:
    pinned = set(PINNED.read_text().splitlines())
    if os.environ.get("PLANC_UPDATE_GOLDEN"):
        pinned |= names
        PINNED.write_text("".join(f"{line}\n" for line in sorted(pinned)))
    assert pinned - names == set(), "plans may use these names"
    assert names - pinned == set(), "PLANC_UPDATE_GOLDEN=1 adds these names"


def test_the_manual_mentions_every_name(names: set[str]) -> None:
    code = " ".join(re.findall(r"`([^`\n]+)`", MANUAL.read_text()))
    wanted = {line.split()[-1].partition("/")[0] for line in names}
    assert wanted - set(re.findall(r"\w+", code)) == set()
