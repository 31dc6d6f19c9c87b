"""A module that does not match its plan never passes, and one without plans still runs."""

import shutil

import pytest
from tests.execution.pytest_sessions.repository import NESTED, Repository, library_text, plan_text

from planc.pytest_discovery import is_orphan

pytestmark = pytest.mark.process

WITHOUT_COMPILER = ("-p", "no:planc_files")


@pytest.mark.parametrize(
    "edit", [{"plans/up.plan": plan_text(2)}, {"plans/lib/values.plan": library_text(2)}]
)
def test_the_current_plan_runs(repository: Repository, edit: dict[str, str]) -> None:
    repository.compile()
    before = (repository.root / "generated/test_up.py").read_text()
    repository.write(edit)

    done = repository.pytest("generated/test_up.py::test_it_is_known")

    assert "1 failed" in done.stdout
    assert "up.plan:5" in done.stdout
    assert "`planc compile` updates the module" in done.stdout
    assert (repository.root / "generated/test_up.py").read_text() == before


def test_an_edited_compose_file_or_configuration_is_noticed(repository: Repository) -> None:
    stack = 'plan "A stack"\nuse "../compose.yaml"\nscenario "it starts" {\n  restart web\n}\n'
    compose = "services:\n  web:\n    image: nginx\n"
    repository.write({"plans/stack.plan": stack, "compose.yaml": compose})
    repository.compile()
    repository.write({"compose.yaml": compose.replace("web", "api")})
    repository.write({f"{NESTED}/planc.yaml": "plans: ["})

    done = repository.pytest("--collect-only")

    assert done.stdout.count("there is no name `web` here") == 1, done.stdout
    assert "planc compile" in done.stdout
    assert "is not valid YAML" in done.stdout
    assert "Traceback" not in done.stdout


def test_a_plug_in_that_is_loaded_by_name_notices_too(
    repository: Repository, monkeypatch: pytest.MonkeyPatch
) -> None:
    repository.compile()
    repository.write({"plans/lib/values.plan": library_text(2), "pyproject.toml": ""})
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")

    assert "1 failed" in repository.pytest("-p", "planc", "generated").stdout


def test_the_module_of_a_deleted_plan_fails_and_the_other_tests_run(repository: Repository) -> None:
    repository.compile()
    # The outer project's plan of the same name must not be taken for it.
    (repository.root / NESTED / "plans/up.plan").unlink()

    done = repository.pytest("tests", NESTED)

    assert "1 failed, 2 passed" in done.stdout
    assert "`plans/up.plan` no longer exists\nhelp: `planc compile` removes it" in done.stdout


def test_a_module_is_orphaned_when_the_folder_of_plans_is_renamed(repository: Repository) -> None:
    repository.compile()
    (repository.root / "plans").rename(repository.root / "specs")
    repository.write({"planc.yaml": "plans: specs\n"})

    assert is_orphan(repository.root / "generated/test_up.py", "plans/up.plan")


@pytest.mark.parametrize("options", [(), WITHOUT_COMPILER])
def test_a_module_runs_without_plans_and_quotes_them(
    repository: Repository, options: tuple[str, ...]
) -> None:
    repository.write({"plans/down.plan": plan_text(2)})
    repository.compile()
    shutil.rmtree(repository.root / "plans")

    done = repository.pytest(*options, cwd="generated")

    assert "1 failed, 1 passed" in done.stdout
    lines = (repository.root / "generated/test_down.py").read_text().splitlines()
    assert f"test_down.py:{len(lines)}: expect wanted == 2" in done.stdout
    assert (repository.root / "reports/up/junit.xml").exists()


def test_without_the_compiler_lines_are_found_and_an_edit_is_refused(
    repository: Repository,
) -> None:
    repository.write({"plans/up.plan": plan_text(2)})
    repository.compile()
    shutil.rmtree(repository.root / ".planc")
    saved_on_windows = "\ufeff" + plan_text(2, comments=3).replace("\n", "\r\n")
    repository.write({"plans/up.plan": saved_on_windows})
    assert "up.plan:8" in repository.pytest(*WITHOUT_COMPILER, "generated").stdout

    repository.write({"plans/up.plan": plan_text(3)})
    done = repository.pytest(*WITHOUT_COMPILER, "generated")

    assert done.returncode == pytest.ExitCode.INTERRUPTED
    assert "planc compile" in done.stdout
