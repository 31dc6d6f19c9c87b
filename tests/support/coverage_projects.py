"""Projects with one small service in each language, and readers for what planc reports of them.

The services are in tests/runtime/code_coverage/services. Each answers one request per connection,
and handles no signal. A comment such as `mark: before` names the request that runs its line.
"""

import os
import re
import shutil
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

import pytest
from lxml import etree

from planc_runtime.engine.nodes.program_lookup import REQUIRE_SYSTEMS
from support import launch

HERE = Path(__file__).parents[1] / "runtime/code_coverage"
PATH = os.pathsep.join(
    [str(HERE / "tools/node_modules/.bin"), os.environ["PATH"], str(Path(sys.executable).parent)]
)

PLAN = """plan "shop"
service shop {
  %s
  ports line 7000
  ready tcp on line within 1min
}
cluster one { nodes 1 of shop }
client caller over tcp on port line {
  ask(word) line "{word}" returns reply
  timeout 30s
}
%s
"""
SCENARIOS = """
scenario "calm" {
  expect call caller.ask("plain") has value == "1"
}
scenario "crash" {
  expect call caller.ask("before") has value == "2"
  crash n1
  start n1
  wait until ready(n1) within 1min
  expect call caller.ask("after") has value == "3"
}
"""


@dataclass(frozen=True)
class Service:
    folder: str
    tools: tuple[str, ...]
    build: str
    command: str
    """`ROOT` stands for the folder of the project, or for its copy in an image."""


SERVICES = {
    "python": Service("python", (), "true", f"{sys.executable} ROOT/shop/server.py"),
    "go": Service(
        "go", ("go",), "go build -buildvcs=false -cover -o bin/server", "ROOT/bin/server"
    ),
    "typescript": Service(
        "typescript",
        ("node", "tsc", "c8"),
        "tsc --sourceMap --target es2020 --module commonjs --lib es5 --outDir dist src/*.ts",
        "node ROOT/dist/server.js",
    ),
    "java": Service(
        "java",
        ("javac",),
        "javac -g -d classes src/shop/*.java",
        "java -cp ROOT/classes shop.Server",
    ),
    "gcc": Service("c", ("gcc", "gcov"), "gcc --coverage server.c -o server", "ROOT/server"),
    "g++": Service("c", ("g++", "gcov"), "g++ -x c++ --coverage server.c -o server", "ROOT/server"),
    "clang": Service(
        "c",
        ("clang", "llvm-cov"),
        "clang -fprofile-instr-generate -fcoverage-mapping server.c -o server",
        "ROOT/server",
    ),
    "rust": Service(
        "rust", ("rustc",), "rustc -C instrument-coverage src/main.rs -o server", "ROOT/server"
    ),
}
IN_CI = ("python", "go", "typescript")
"""CI must have the tools of these. It tests the others if it can install theirs."""


def shell(command: str, folder: Path) -> str:
    env = {**os.environ, "PATH": PATH}
    ended = subprocess.run(command, shell=True, cwd=folder, env=env, capture_output=True, text=True)
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout


def require_tools(name: str) -> None:
    for tool in (each for each in SERVICES[name].tools if not shutil.which(each, path=PATH)):
        is_required = name in IN_CI and os.environ.get(REQUIRE_SYSTEMS) == "1"
        (pytest.fail if is_required else pytest.skip)(f"{tool} is missing")


def build(name: str, root: Path, command: str | None = None) -> Path:
    """Copy a service into a folder and build it."""
    require_tools(name)
    service = SERVICES[name]
    shutil.copytree(HERE / "services" / service.folder, root, dirs_exist_ok=True)
    shell(command or service.build, root)
    return root


def command_of(name: str, root: Path | str) -> str:
    return f'command "{SERVICES[name].command.replace("ROOT", str(root))} {{node.ip}}"'


def write(root: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)


def planc(root: Path, *words: str, path: str = PATH) -> tuple[int, str]:
    """Run planc, and return its status and its output with single spaces."""
    env = {**os.environ, "PATH": path, "COLUMNS": "400"}
    ended = launch.planc(*words, cwd=root, env=env)
    return ended.returncode, re.sub(" +", " ", ended.stdout + ended.stderr)


def reported(root: Path, report: str = "_coverage") -> dict[tuple[str, int], bool]:
    """Return whether each line ran, according to a Cobertura file of planc."""
    document = etree.parse(root / "reports" / report / "coverage.xml")
    return {
        (file.get("filename"), int(line.get("number"))): line.get("hits") != "0"
        for file in document.iter("class")
        for line in file.iter("line")
    }


def marks(name: str) -> dict[str, tuple[str, int]]:
    folder = HERE / "services" / SERVICES[name].folder
    return {
        found[1]: (file.relative_to(folder).as_posix(), number)
        for file in folder.rglob("*.*")
        for number, line in enumerate(file.read_text(errors="replace").splitlines(), 1)
        if (found := re.search(r"mark: (\w+)$", line))
    }


def ran(name: str, root: Path) -> dict[str, bool]:
    """Return whether the line of each mark ran."""
    lines = reported(root)
    return {mark: lines[place] for mark, place in marks(name).items()}


TRUTH = {"plain": True, "before": True, "after": True, "never": False, "unloaded": False}
