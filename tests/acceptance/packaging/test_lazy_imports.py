"""Lazy imports are loaded neither too late for a supervisor nor too early for pytest."""

import subprocess
import sys
from importlib.metadata import distribution
from pathlib import Path

import pytest

pytestmark = pytest.mark.process

ROOT = Path(__file__).parents[3]
SUPERVISOR = """
import ast, os, sys
from importlib import import_module
from unittest.mock import MagicMock

def lose_the_files(*_):
    own = [module for name, module in sys.modules.items() if name.startswith("planc")]
    for module in own:
        with open(module.__file__, "rb") as file:
            nodes = ast.walk(ast.parse(file.read()))
        for each in (e for e in nodes if isinstance(e, ast.FunctionDef | ast.AsyncFunctionDef)):
            is_late = any(isinstance(e, ast.Import | ast.ImportFrom) for e in ast.walk(each))
            assert not is_late, f"{module.__name__}.{each.name} has an import of its own"
    sys.meta_path.clear()
    for module in own:
        for name in list(vars(module)):
            getattr(module, name)
    print("every name is loaded")
    sys.exit()

program, module, call, *sys.path[:0] = sys.argv[1:]
import_module(program)
names = vars(import_module(module)) | {"mock": MagicMock()}
names["mock"].accept.return_value = MagicMock(), None
os.fork = os.open = os.setns = os.unshare = lose_the_files
eval(call, names)
"""
PLUGINS = """
import sys
from importlib import import_module

plugins = [*map(import_module, sys.argv[1:])]
before = set(sys.modules)
for plugin in plugins:
    for name in dir(plugin):
        getattr(plugin, name)
print(*sorted(sys.modules.keys() - before), end="")
"""
WORLD = "planc_runtime.linux.supervisor.world_supervisor"
LAUNCHER = "planc_runtime.linux.sandboxed_command.launcher"
HOLDER = "planc_runtime.linux.netns.sandbox_holder"


def python(*arguments):
    done = subprocess.run([sys.executable, *arguments], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.mark.only_on("Linux")
@pytest.mark.parametrize(
    ("program", "module", "call"),
    [
        (WORLD, "planc_runtime.linux.netns.rpc_server", "NetnsServer.enter_host(mock, 'n1')"),
        (WORLD, HOLDER, "start(mock, '/project', '/real', None)"),
        (LAUNCHER, HOLDER, "enter(os.getpid())"),
        (
            "planc_runtime.backends.docker.netns_server",
            "planc_runtime.backends.docker.host_command_server",
            "accept(mock, mock)",
        ),
    ],
)
def test_a_supervisor_needs_no_import_once_its_view_of_the_files_changes(program, module, call):
    """The first system call of the change takes all modules away, and changes nothing else."""
    folders = (ROOT / "runtime", ROOT / "grammar")

    output = python("-I", "-S", "-c", SUPERVISOR, program, module, call, *folders)

    assert output == "every name is loaded\n"


@pytest.mark.only_on("Linux")
def test_the_search_for_fixtures_loads_nothing_for_a_plug_in():
    installed = distribution("planc").entry_points.select(group="pytest11")
    others = ("planc.fixture.plugin", "planc_runtime.forkserver.server")

    assert python("-c", PLUGINS, *(each.value for each in installed), *others) == ""
