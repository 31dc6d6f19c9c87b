"""The commands and the pytest plug-in on macOS and Windows."""

import ast
import json
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest

from planc.cli.main import main
from support.emulation import MACOS, WINDOWS

ROOT = Path(__file__).resolve().parents[3]
both = pytest.mark.parametrize("system", [MACOS, WINDOWS])
COMMANDS = """
import contextlib, io, json, sys
from planc.cli.main import main

results = {}
for line in sys.argv[1:]:
    with contextlib.redirect_stdout(io.StringIO()) as out, contextlib.redirect_stderr(out):
        results[line] = main(line.split()), out.getvalue()
print(json.dumps(results))
"""


def commands(python: Any, system: str, folder: Path, *lines: str) -> dict[str, tuple[int, str]]:
    """Run several commands in one process, and return the status and output of each."""
    done = python(system, folder, "-c", COMMANDS, *lines)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def modules(folder: Path) -> dict[str, bytes]:
    found = (folder / "generated").rglob("*.py")
    return {path.relative_to(folder).as_posix(): path.read_bytes() for path in found}


@pytest.fixture
def demo(tmp_path: Path) -> Path:
    assert main(["init", str(tmp_path / "demo")]) == 0
    return tmp_path / "demo"


@pytest.mark.process
@both
def test_the_static_commands_work_and_write_the_same_modules(
    python: Any, system: str, demo: Path, tmp_path: Path
) -> None:
    assert main(["compile", str(demo / "plans")]) == 0
    (folder := tmp_path / "laptop").mkdir()
    for words in ("init -q", "-c user.name=a -c user.email=a@a.test commit -q --allow-empty -m a"):
        subprocess.run(["git", *words.split()], cwd=folder, check=True)
    lines = ("init", "check", "check --on sim", "compile", "fmt", "lint", "list", "lsp --help")
    lines += ("diff --against HEAD", "show plans/first.plan", "explain plans/first.plan")
    results = commands(python, system, folder, *lines)
    assert {line: text for line, (status, text) in results.items() if status} == {}
    assert modules(folder) == modules(demo) != {}
    advice = re.search(r"planc run --on local .*", results["init"][1])
    assert advice is not None
    assert not advice[0].endswith("real processes")


@pytest.mark.process
@both
def test_the_projects_own_tests_run_and_every_command_loads(
    python: Any, system: str, tmp_path: Path
) -> None:
    (tmp_path / "test_own.py").write_text(
        "from planc.cli.main import VERBS, module_of\n"
        "def test_own():\n"
        "    for verb in VERBS:\n"
        "        __import__(module_of(verb))\n"
        "    import planc.execution.runner.executor, planc_runtime.api\n"
        "    import planc_runtime.recheck.command\n"
    )
    done = python(system, tmp_path, "-m", "pytest", "-q", "-p", "no:cacheprovider")
    assert "1 passed" in done.stdout, done.stdout + done.stderr


@pytest.mark.process
@pytest.mark.parametrize(
    ("system", "available"), [(MACOS, {"sim", "kubernetes", "external"}), (WINDOWS, set())]
)
def test_the_doctor_lists_what_is_available_and_the_way_to_the_rest(
    python: Any, system: str, available: set[str], tmp_path: Path
) -> None:
    done = python(system, tmp_path, "-m", "planc", "doctor")
    lines = dict(line.split(None, 1) for line in done.stdout.splitlines())
    assert list(lines) == ["sim", "local", "docker", "kubernetes", "external"], done.stderr
    assert {name for name, line in lines.items() if line.startswith("available")} >= available
    assert all("fix: " in line for line in lines.values() if not line.startswith("available"))


@pytest.mark.process
def test_a_path_must_have_the_letter_case_that_linux_needs(python: Any, demo: Path) -> None:
    code = (
        "from pathlib import Path\n"
        "from planc.analysis.loading.file_path_resolver import resolve\n"
        "Path.is_file = lambda path: True  # As on a volume that ignores letter case.\n"
        "for text in ('systems/register.plan', 'Systems/register.plan'):\n"
        "    print(type(resolve(Path('.'), 'plans/first.plan', text)).__name__)\n"
    )
    assert python(MACOS, demo, "-c", code).stdout.split() == ["ResolvedPath", "PathError"]


@pytest.mark.nightly
@pytest.mark.process
def test_line_ends_do_not_change_generated_modules(tmp_path: Path) -> None:
    for name in ("plans", "generated"):
        ignored = shutil.ignore_patterns("__pycache__", "bin")
        shutil.copytree(ROOT / name, tmp_path / name, ignore=ignored)
    shutil.copy(ROOT / "planc.yaml", tmp_path)
    for path in tmp_path.glob("plans/**/*.*"):
        if path.is_file() and b"\0" not in (data := path.read_bytes()):
            path.write_bytes(data.replace(b"\n", b"\r\n"))
    before = modules(tmp_path)
    assert main(["compile", str(tmp_path / "plans")]) == 0
    assert [name for name, data in modules(tmp_path).items() if data != before[name]] == []


def test_advice_names_a_backend_only_through_the_platform_module() -> None:
    """A literal would recommend the backend also where it cannot run."""
    advice = re.compile(r"\b(run|use|add|try)( it| the plan)?( with)? `?--on (local|docker)")
    found = [
        f"{path.name}:{node.lineno}"
        for folder in ("compiler", "runtime")
        for path in (ROOT / folder).rglob("*.py")
        if "--on " in (text := path.read_text("utf-8"))
        for node in ast.walk(ast.parse(text))
        if isinstance(node, ast.Constant)
        and advice.search(str(node.value).replace("planc run", "planc"))
    ]
    assert found == []
