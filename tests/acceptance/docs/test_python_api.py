"""The page on the public API lists current names, and covers every import in the manual."""

import importlib
import re
from pathlib import Path

import pytest

DOCS = Path(__file__).parents[3] / "docs"
PAGES = ("reference/python-api.md", "internals/plug-in-api.md")
TEXT = "".join((DOCS / page).read_text(encoding="utf-8") for page in PAGES)
ROWS = re.findall(r"^\| `([\w.]+)` \| (.+?) \|", TEXT, re.MULTILINE)


@pytest.mark.parametrize(("module", "names"), ROWS, ids=[module for module, _ in ROWS])
def test_each_listed_name_is_current(module, names):
    listed = re.findall(r"`(\w+)`", names)

    loaded = __import__(module, fromlist=listed or ["__name__"])

    assert importlib.import_module(module).__name__ == module
    assert [name for name in listed if name not in vars(loaded)] == []


def test_the_manual_imports_only_public_names():
    whole = {module for module, names in ROWS if names == "*"}
    listed = {(module, name) for module, names in ROWS for name in re.findall(r"`(\w+)`", names)}
    files = [*DOCS.rglob("*.md"), *DOCS.glob("examples/**/*.py")]
    manual = "\n".join(file.read_text(encoding="utf-8") for file in files)
    imports = re.findall(r"^ *from (planc[\w.]*) import (.+)$", manual, re.MULTILINE)

    used = {(module, name) for module, names in imports for name in names.split(", ")}

    assert used
    assert {each for each in used - listed if each[0] not in whole} == set()
