"""The wheel has the right contents, and works without the checkout."""

import configparser
import os
import pwd
import subprocess
import sys
import sysconfig
import tempfile
import zipfile
from dataclasses import dataclass
from pathlib import Path

import pytest

from planc.manual.pages import all_pages

pytestmark = [pytest.mark.system, pytest.mark.deterministic]

ROOT = Path(__file__).resolve().parents[3]
PACKAGES = (
    "compiler/planc",
    "grammar/planc_grammar",
    "grammar/planc_vocabulary",
    "runtime/planc_formats",
    "runtime/planc_host",
    "runtime/planc_libraries",
    "runtime/planc_runtime",
)


@dataclass(frozen=True)
class Installed:
    python: Path
    folder: Path
    site: Path

    def run(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        command = [str(self.python), *arguments]
        env = {name: value for name, value in os.environ.items() if not name.startswith("PYTHON")}
        return subprocess.run(
            command, cwd=self.folder, env=env, capture_output=True, text=True, check=False
        )


@pytest.fixture(scope="session")
def wheel(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("wheel")
    command = [sys.executable, "-m", "pip", "wheel", "--quiet", "--no-deps", "-w", str(folder)]
    done = subprocess.run([*command, str(ROOT)], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    [path] = folder.glob("planc-*.whl")
    return path


@pytest.fixture(scope="session")
def installed(wheel: Path, tmp_path_factory: pytest.TempPathFactory) -> Installed:
    """Return an environment with the wheel, which uses the dependencies of the current one."""
    folder = tmp_path_factory.mktemp("consumer")
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", "env"], cwd=folder, check=True)
    version = f"python{sys.version_info.major}.{sys.version_info.minor}"
    site = folder / "env" / "lib" / version / "site-packages"
    with zipfile.ZipFile(wheel) as archive:
        archive.extractall(site)
    (site / "borrowed.pth").write_text(sysconfig.get_path("purelib") + "\n")
    return Installed(folder / "env" / "bin" / "python", folder, site)


def sources() -> set[str]:
    """Return every file of the packages and of the manual, by its name in a wheel."""
    return {f"planc/manual/docs/{page}" for page in all_pages()} | {
        path.relative_to((ROOT / package).parent).as_posix()
        for package in PACKAGES
        for path in (ROOT / package).rglob("*")
        if path.is_file() and "__pycache__" not in path.parts
    }


def names(wheel: Path) -> set[str]:
    with zipfile.ZipFile(wheel) as archive:
        return {name for name in archive.namelist() if ".dist-info/" not in name}


def test_the_wheel_holds_exactly_the_sources(wheel: Path) -> None:
    assert names(wheel) == sources()


@pytest.mark.parametrize(
    "name",
    [
        "planc/py.typed",
        "planc_formats/py.typed",
        "planc_grammar/py.typed",
        "planc_host/py.typed",
        "planc_runtime/py.typed",
        "planc_vocabulary/py.typed",
        "planc_grammar/plan.lark",
        "planc_grammar/terminals.lark",
        "planc_grammar/error_examples/backends.toml",
        "planc_runtime/report/templates/index.html.j2",
        "planc/init/demo/plans/first.plan",
    ],
)
def test_the_wheel_contains_the_runtime_data_files(wheel: Path, name: str) -> None:
    assert name in names(wheel)


def test_entry_points(wheel: Path) -> None:
    with zipfile.ZipFile(wheel) as archive:
        [name] = [each for each in archive.namelist() if each.endswith("entry_points.txt")]
        text = archive.read(name).decode()
    parser = configparser.ConfigParser()
    parser.read_string(text)
    assert parser["console_scripts"]["planc"] == "planc.cli.main:main"
    assert dict(parser["pytest11"]) == {
        "planc": "planc_runtime.pytest_plugin",
        "planc_files": "planc.pytest_collector",
    }


def test_the_installed_command_comes_from_the_wheel(installed: Installed) -> None:
    done = installed.run("-c", "import planc, planc_runtime; print(planc.__file__)")
    assert done.stdout.startswith(str(installed.site)), done.stderr
    assert installed.run("-m", "planc", "--help").returncode == 0


def test_the_manual_can_be_read_with_only_the_wheel(installed: Installed) -> None:
    assert "# Code coverage" in installed.run("-m", "planc", "explain", "coverage").stdout


def test_the_init_project_works_with_only_the_wheel(installed: Installed) -> None:
    assert installed.run("-m", "planc", "init", "fresh").returncode == 0
    for verb in ("lint", "compile", "run"):
        done = installed.run("-m", "planc", verb, "fresh/plans")
        assert done.returncode == 0, done.stdout + done.stderr
    assert "2 passed" in done.stdout
    assert (installed.folder / "fresh/generated/test_first.py").exists()
    assert (installed.folder / "fresh/reports/first/index.html").exists()


CONSUMER = """
import planc_runtime.api as planc
from planc.diagnostics import Diagnostic

PLAN = planc.plan("typed", source="plans/typed.plan")


@planc.scenario(PLAN, "nothing happens")
async def test_nothing(s: planc.Scenario) -> None:
    await s.wait(1.0)


def first_line(diagnostic: Diagnostic) -> int:
    return diagnostic.span.line
"""


def mypy(installed: Installed, source: str) -> subprocess.CompletedProcess[str]:
    (installed.folder / "consumer.py").write_text(source)
    command = [sys.executable, "-m", "mypy", "--strict", "--python-executable"]
    command += [str(installed.python), "consumer.py"]
    return subprocess.run(
        command, cwd=installed.folder, capture_output=True, text=True, check=False
    )


def test_a_consumer_is_type_checked_against_the_wheel(installed: Installed) -> None:
    done = mypy(installed, CONSUMER)
    assert done.returncode == 0, done.stdout + done.stderr


def test_a_consumers_type_error_is_found(installed: Installed) -> None:
    done = mypy(installed, CONSUMER.replace('source="plans/typed.plan"', "source=1"))
    assert done.returncode == 1
    assert "arg-type" in done.stdout


@pytest.mark.nightly
@pytest.mark.realtime
def test_an_ordinary_user_runs_the_postgres_starter(wheel: Path) -> None:
    if os.geteuid() != 0 or not any(Path("/usr/lib/postgresql").glob("*/bin/postgres")):
        pytest.skip("it needs PostgreSQL, and root to change the user")
    user = pwd.getpwnam("nobody").pw_uid  # initdb needs a user with a name.
    with tempfile.TemporaryDirectory() as home:
        python = f"{home}/env/bin/python"
        subprocess.run([sys.executable, "-m", "venv", f"{home}/env"], check=True)
        subprocess.run([python, "-m", "pip", "install", "--quiet", f"{wheel}[sql]"], check=True)
        os.chown(home, user, user)
        for arguments in (["init", "--system", "postgres"], ["run"]):
            done = subprocess.run(
                [f"{home}/env/bin/planc", *arguments],
                cwd=home,
                env={"HOME": home, "PATH": os.defpath},
                user=user,
                group=user,
                extra_groups=[],
                capture_output=True,
                text=True,
            )
            assert done.returncode == 0, done.stdout + done.stderr
        assert "1 passed" in done.stdout
