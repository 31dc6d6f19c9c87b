"""The helper with which tests run planc and pytest as programs.

    done = launch.planc("run", "--on", "sim", cwd=project)

The program is forked from a server that has imported it, unless the fork would differ from a new
interpreter. Mark a test `cold` if the start itself is its subject, such as imports or hash seeds.
"""

import subprocess
import sys
from typing import Any

from support.launch.forking import ForkableCommand


def module(name: str, *arguments: object, **options: Any) -> subprocess.CompletedProcess[str]:
    """Run `python -m NAME` and capture its text. The options are those of `subprocess.run`."""
    command = ForkableCommand([sys.executable, "-m", name, *map(str, arguments)])
    captured = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
    return subprocess.run(command, **(captured | options))


def planc(*arguments: object, **options: Any) -> subprocess.CompletedProcess[str]:
    return module("planc", *arguments, **options)


def pytest(*arguments: object, **options: Any) -> subprocess.CompletedProcess[str]:
    return module("pytest", *arguments, **options)
