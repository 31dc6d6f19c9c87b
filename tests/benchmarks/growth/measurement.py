"""Measurement of one command of planc in a generated project."""

import os
import resource
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import NamedTuple

CPU_LIMIT = 25
"""The seconds after which a command is stopped. No row needs half of them if it is linear."""
_ENVIRONMENT = {name: text for name, text in os.environ.items() if not name.startswith("PYTHON")}
"""Without PYTHONDONTWRITEBYTECODE, which users do not set."""
_PLANC = str(Path(sys.executable).with_name("planc"))

Generator = Callable[[int, Random], Mapping[str, str]]
"""Returns the files of a project by their paths, for a size."""


@dataclass(frozen=True)
class Row:
    name: str
    size: int
    """The usual size."""
    unit: str
    files: Generator
    command: str
    """The arguments of planc. They may contain `{size}`, `{seed}` and the stored `{scenario}`."""
    statuses: tuple[int, ...] = (0,)
    preparation: str = ""
    """A command that runs first, and is not measured."""
    edit: tuple[str, str, str] | None = None
    """A file, and a text in it with its replacement. The project is committed before the edit."""

    @property
    def verb(self) -> str:
        return self.command.split()[0]


class Usage(NamedTuple):
    seconds: float
    megabytes: float
    """Those of the largest process."""

    @property
    def was_stopped(self) -> bool:
        # The kernel may report fewer seconds than it has counted against the limit.
        return self.seconds > 0.8 * CPU_LIMIT


def write_project(root: Path, row: Row, size: int, seed: int) -> None:
    files = {"planc.yaml": "backend: sim\n", **row.files(size, Random(seed))}
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    shutil.copy(Path(__file__).with_name("store.py"), root / "plans")


def measure(row: Row, size: int, seed: int) -> Usage:
    with tempfile.TemporaryDirectory(prefix="planc-growth-") as folder:
        root = Path(folder)
        write_project(root, row, size, seed)
        if row.preparation:
            _run(root, row.preparation.format(seed=seed), (0,))
        if row.edit:
            _commit_and_edit(root, *row.edit)
        stored = next((each.parent for each in root.glob("reports/**/record.jsonl")), None)
        return _run(root, row.command.format(size=size, seed=seed, scenario=stored), row.statuses)


def _commit_and_edit(root: Path, name: str, old: str, new: str) -> None:
    identity = ("-c", "user.name=planc", "-c", "user.email=planc@example.com")
    for words in (("init",), ("add", "."), ("commit", "-m", "Before")):
        subprocess.run(["git", *identity, *words], cwd=root, check=True, capture_output=True)
    (root / name).write_text((root / name).read_text().replace(old, new))


def _run(root: Path, command: str, expected: tuple[int, ...]) -> Usage:
    with tempfile.TemporaryFile() as output:
        process = subprocess.Popen(
            [_PLANC, *command.split()],
            cwd=root,
            env=_ENVIRONMENT,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
        )
        resource.prlimit(process.pid, resource.RLIMIT_CPU, (CPU_LIMIT, CPU_LIMIT))
        _, status, used = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        usage = Usage(used.ru_utime + used.ru_stime, used.ru_maxrss / 1024)
        if process.returncode not in expected and not usage.was_stopped:
            output.seek(0)
            said = output.read().decode(errors="replace")[-3000:]
            raise SystemExit(f"{said}\n`planc {command}` ended with {process.returncode}")
    return usage
