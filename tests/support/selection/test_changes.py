"""A change selects the groups of tests that can reach it."""

import subprocess
from pathlib import PurePosixPath

import pytest

from support.selection.changes import affected_groups

SOURCES = {
    "compiler/planc/cli/verbs/draw.py": "from planc.tools.draw import (\n    inks,\n    pens,\n)",
    "tests/commands/cli/test_a.py": 'planc("draw")',
    "tests/tools/draw/test_b.py": "from planc.tools.draw.pens import Pen",
    "tests/support/outer.py": "from support import inner",
    "tests/runtime/engine/loads/test_c.py": "from support.outer import helper",
    "tests/compiler/lint/test_d.py": 'ROOT / "GUIDE.md"',
}


@pytest.mark.parametrize(
    ("changed", "expected"),
    [
        ("compiler/planc/tools/draw/pens.py", {"docs", "cli", "draw"}),
        ("tests/support/inner.py", {"support", "engine"}),
        ("tests/runtime/engine/loads/test_c.py", {"engine"}),
        ("GUIDE.md", {"docs", "lint"}),
        ("runtime/planc_runtime/engine/run.py", {"tests"}),
        ("tests/conftest.py", {"tests"}),
        ("a file of a new kind", {"tests"}),
    ],
)
def test_the_groups_of_a_change(changed, expected):
    sources = {PurePosixPath(name): text for name, text in SOURCES.items()}

    assert {each.name for each in affected_groups([PurePosixPath(changed)], sources)} == expected


@pytest.mark.process
def test_edited_and_new_files_count(selected, tmp_path):
    def write(name, body):
        (tmp_path / "tests" / name).mkdir(exist_ok=True)
        (tmp_path / f"tests/{name}/test_{name}.py").write_text(f"def test_{name}(): {body}")

    (tmp_path / ".gitignore").write_text("__pycache__\n")
    write("kept", "...")
    write("edited", "...")
    for command in (
        "init",
        "add .",
        "-c user.name=ci -c user.email=ci@example.com commit -m first",
    ):
        subprocess.run(["git", *command.split()], cwd=tmp_path, check=True)
    write("edited", "pass")
    write("new", "...")

    assert selected("--changed=HEAD") == ["test_edited", "test_new"]
