"""Fixtures for small programs that run as nodes under host faults."""

import asyncio
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest
from tests.runtime.backends.local.conftest import Run, Stage, eventually, line_in, mark, run

lazy from planc_runtime.linux.host_faults import feature_probe

__all__ = ["Run", "Stage", "compiled", "eventually", "line_in", "lines", "mark", "new_lines", "run"]

Compiled = Callable[[str], str]


@pytest.fixture(scope="module")
def capable_host(request: pytest.FixtureRequest) -> None:
    """Skip a module if this host lacks one of its `CAPABILITIES`.

    The probe has a timeout, so it must not run when a phase of low priority collects the module.
    """
    missing = feature_probe.probe().missing
    for name in request.module.CAPABILITIES:
        if name in missing:
            pytest.skip(f"{name}: {missing[name]}")


@pytest.fixture
def compiled(tmp_path: Path) -> Compiled:
    """Compile C source, because Python's behaviour says little about other programs."""
    if (compiler := shutil.which("cc")) is None:
        pytest.skip("no C compiler: `apt install gcc`")

    def compile_(source: str) -> str:
        program = tmp_path / f"program{abs(hash(source))}"
        command = [compiler, "-O1", "-pthread", "-x", "c", "-", "-o", str(program)]
        subprocess.run(command, input=source.encode(), check=True)
        return str(program)

    return compile_


def lines(log: Path) -> list[str]:
    """The whole lines that a node has written so far."""
    text = log.read_text() if log.exists() else ""
    return text.split("\n")[:-1]


async def new_lines(log: Path, after: int) -> list[str]:
    """Wait for lines beyond the first `after`; return them."""
    async with asyncio.timeout(30):
        while len(lines(log)) <= after:  # noqa: ASYNC110
            await asyncio.sleep(0.01)
    return lines(log)[after:]
