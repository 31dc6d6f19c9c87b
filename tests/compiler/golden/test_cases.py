"""Golden tests of the compiler. Each directory in cases/ is a project.

Its expected modules are in generated/, and its expected diagnostics are in stderr.
PLANC_UPDATE_GOLDEN=1 rewrites them; review the difference before you commit it.
"""

import importlib.util
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from planc.diagnostics.render import render
from planc.pipeline import Result, compile
from planc.pipeline.missing_planc_guard import guard_text
from planc.source import load
from planc_vocabulary.module_header import TOOL_DIRECTIVES

CASES = Path(__file__).parent / "cases"
UPDATE = bool(os.environ.get("PLANC_UPDATE_GOLDEN"))
NAMES = sorted(path.name for path in CASES.iterdir() if path.is_dir())


def expected(case: Path) -> dict[str, str]:
    found = {
        path.relative_to(case).as_posix(): path.read_text("utf-8")
        for path in case.glob("generated/**/*.py")
    }
    return found | {"stderr": (case / "stderr").read_text("utf-8")}


def actual(result: Result) -> dict[str, str]:
    modules = {plan.output: plan.text for plan in result.plans if plan.text is not None}
    found = result.diagnostics
    paths = {each.span.path for each in found}
    paths |= {related.span.path for each in found for related in each.related}
    root = Path(result.root)
    sources = {path: load(root / path, root) for path in paths}
    return modules | {"stderr": render(found, sources)}


def update(case: Path, files: dict[str, str]) -> None:
    shutil.rmtree(case / "generated", ignore_errors=True)
    for name, text in files.items():
        (case / name).parent.mkdir(parents=True, exist_ok=True)
        (case / name).write_text(text, "utf-8")


@pytest.mark.parametrize("name", NAMES)
def test_case(name: str) -> None:
    case = CASES / name
    found = actual(compile(root=case, cache=False))
    if UPDATE:
        update(case, found)

    assert found == expected(case)


def modules() -> list[Path]:
    return sorted(CASES.glob("*/generated/**/*.py"))


@pytest.fixture
def exposed(tmp_path: Path) -> Path:
    """A folder with all modules under unique names, and without the lines that turn tools off."""
    for number, module in enumerate(modules()):
        text = module.read_text("utf-8").replace(TOOL_DIRECTIVES, "")
        (tmp_path / f"module_{number}.py").write_text(text, "utf-8")
    return tmp_path


@pytest.mark.process
def test_the_tools_of_a_project_leave_the_generated_files_alone(tmp_path: Path) -> None:
    texts = [guard_text(), *(each.read_text("utf-8") for each in modules())]
    files = [tmp_path / f"module_{number}.py" for number in range(len(texts))]
    for file, text in zip(files, texts, strict=True):
        file.write_text(text, "utf-8")
    (tmp_path / "ruff.toml").write_text(
        'line-length = 60\nformat.quote-style = "single"\nlint.select = ["COM", "D", "I", "Q"]\n'
        'lint.isort.required-imports = ["from __future__ import annotations"]\n'
    )

    for arguments in (["check", "--fix"], ["format"]):
        subprocess.run([sys.executable, "-m", "ruff", *arguments], cwd=tmp_path, check=True)

    assert [file.read_text("utf-8") for file in files] == texts


@pytest.mark.process
@pytest.mark.parametrize("width", [88, 100])
def test_the_formatter_would_change_nothing(exposed: Path, width: int) -> None:
    command = [sys.executable, "-m", "ruff", "format", "--isolated", "--diff"]
    done = subprocess.run(
        [*command, f"--line-length={width}", str(exposed)], capture_output=True, text=True
    )

    assert done.returncode == 0, done.stdout


@pytest.mark.process
def test_the_modules_are_typed(exposed: Path) -> None:
    command = [sys.executable, "-m", "mypy", "--strict", "--cache-dir", str(exposed / "cache")]
    done = subprocess.run([*command, "."], cwd=exposed, capture_output=True, text=True)

    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize("module", modules(), ids=lambda path: path.stem)
def test_the_modules_can_be_imported(module: Path) -> None:
    spec = importlib.util.spec_from_file_location("golden_module", module)
    assert spec is not None
    assert spec.loader is not None

    loaded = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(loaded)

    is_test = module.name.startswith("test_")
    assert is_test == hasattr(loaded, "PLAN")
