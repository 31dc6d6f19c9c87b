"""Fixtures that lint plan text as a separate project."""

from collections.abc import Callable, Iterable
from pathlib import Path

import pytest

from planc.lint import Selection
from planc.pipeline.lint_driver import LintResult, lint_files
from support.example_plans import CATALOGUE, FILES

collect_ignore = ["cases"]
"""The cases are plans, which pytest would otherwise collect."""

Lint = Callable[..., LintResult]

PYTHON = {
    "drawing.py": "import random\n\n\ndef some_key_is_there(history):\n"
    "    return random.choice(list(history))\n",
    "checking.py": "import random\n\n\ndef every_key_is_there(history):\n"
    "    return random.Random(7).choice(list(history))\n",
}


@pytest.fixture
def lint(tmp_path: Path) -> Lint:
    """Lint a plan in a project that also contains the examples' library."""

    def call(text: str, *rules: str, files: Iterable[tuple[str, str]] = ()) -> LintResult:
        for name, content in (*FILES.items(), *PYTHON.items(), *files):
            (tmp_path / name).write_text(content, "utf-8")
        (tmp_path / "a.plan").write_text(text, "utf-8")
        selection = Selection(select=rules)
        return lint_files(str(tmp_path), ["a.plan"], selection, catalogue=CATALOGUE)

    return call
