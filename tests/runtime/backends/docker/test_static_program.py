"""The generated executables run on this host, and under QEMU for the other architecture."""

import platform
import shutil
import subprocess
from pathlib import Path

import pytest

from planc_runtime.backends.docker.static_program import StaticProgram
from planc_runtime.linux.syscalls.container_paths import ContainerPaths, resolve


@pytest.mark.process
@pytest.mark.parametrize("machine", ["x86_64", "aarch64"])
@pytest.mark.parametrize("program", [b"/bin/sh", b"/missing"])
def test_a_program_passes_results_arguments_and_its_environment(
    tmp_path: Path, machine: str, program: bytes
) -> None:
    emulator = [] if machine == platform.machine() else [f"qemu-{machine}"]
    if emulator and shutil.which(emulator[0]) is None:
        pytest.skip("apt install qemu-user")
    code = StaticProgram(machine)
    code.call("dup3", 1, 7, 0, result=code.next_argument())
    code.call("write", -1 & 0xFFFF_FFFF, code.data(b"first\n"), 6)
    code.try_execute(b"/missing/too", skipped=1)
    code.try_execute(program, skipped=1)
    file = tmp_path / "program"
    file.write_bytes(code.finish("failed", 5))
    file.chmod(0o755)
    argv = [*map(shutil.which, emulator), file, "sh", "-c", "echo $WORD"]

    ended = subprocess.run(argv, env={"WORD": "second"}, capture_output=True, text=True)

    expected = (0, "first\nsecond\n", "") if program == b"/bin/sh" else (5, "first\n", "failed")
    assert (ended.returncode, ended.stdout, ended.stderr) == expected


def test_links_are_resolved_inside_the_container(tmp_path: Path) -> None:
    (tmp_path / "run" / "data").mkdir(parents=True)
    (tmp_path / "var").mkdir()
    (tmp_path / "var" / "run").symlink_to("/run")
    (tmp_path / "up").symlink_to("../../../var/run")
    root = str(tmp_path)
    paths = ContainerPaths({"/var/run/data": "/volume", "/run/data/cache": None})

    assert resolve(root, "/up/data/../data/new") == "/run/data/new"
    assert paths.on_host(root, "/run/data/new") == "/volume/new"
    assert paths.on_host(root, "/run/data") == "/volume"
    for outside in ("/run/data/cache/x", "/run/database", "socket:[1]", ""):
        assert paths.on_host(root, outside) == ""
