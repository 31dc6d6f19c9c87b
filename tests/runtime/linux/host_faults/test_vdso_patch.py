"""The vDSO patch: its machine code and its effect on a process."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from planc_runtime.linux.host_faults import elf_symbols, vdso_code, vdso_patch


def own_vdso() -> bytes:
    with open("/proc/self/maps") as maps:
        line = next(line for line in maps if line.endswith("[vdso]\n"))
    begin, end = (int(word, 16) for word in line.split()[0].split("-"))
    with open("/proc/self/mem", "rb", buffering=0) as memory:
        return os.pread(memory.fileno(), end - begin, begin)


@pytest.mark.system
def test_the_code_is_what_its_listing_says(tmp_path: Path) -> None:
    if shutil.which("as") is None or os.uname().machine != vdso_patch.MACHINE:
        pytest.skip("no assembler for x86-64: `apt install binutils`")
    made, plain = tmp_path / "made.o", tmp_path / "plain"
    subprocess.run(["as", "-o", made, "-"], input=vdso_code.LISTING.encode(), check=True)
    subprocess.run(["objcopy", "-O", "binary", "-j", ".text", made, plain], check=True)
    names = subprocess.run(["nm", made], capture_output=True, text=True, check=True).stdout
    places = {line.split()[2]: int(line.split()[0], 16) for line in names.splitlines()}

    assert plain.read_bytes() == vdso_code.CODE
    assert {name: places[name] for name in vdso_code.ENTRIES} == vdso_code.ENTRIES
    assert places["slot"] == 0


@pytest.mark.skipif(os.uname().machine != vdso_patch.MACHINE, reason="names differ elsewhere")
def test_the_functions_of_the_vdso_are_found() -> None:
    found = elf_symbols.functions(own_vdso())

    assert {"__vdso_clock_gettime", "__vdso_gettimeofday", "__vdso_time"} <= set(found)


@given(st.binary(max_size=400))
def test_data_that_is_not_an_image_is_rejected(rest: bytes) -> None:
    for image in (rest, b"\x7fELF\x02\x01" + rest):
        with pytest.raises(ValueError, match="image"):
            elf_symbols.functions(image)


@given(st.integers(min_value=64, max_value=4000))
def test_a_truncated_image_is_rejected(length: int) -> None:
    image = own_vdso()
    whole = elf_symbols.functions(image)
    try:
        assert elf_symbols.functions(image[:length]).items() <= whole.items()
    except ValueError as fault:
        assert "image" in str(fault)  # noqa: PT017


@pytest.mark.system
def test_a_process_that_is_gone_cannot_be_patched() -> None:
    child = os.fork()
    if child == 0:
        os._exit(0)
    os.waitpid(child, 0)

    with pytest.raises(vdso_patch.Unpatchable):
        vdso_patch.Clock(child)


def test_another_architecture_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("platform.machine", lambda: "riscv64")

    with pytest.raises(vdso_patch.Unpatchable, match="x86_64 only"):
        vdso_patch.Clock(os.getpid())


def test_an_image_without_room_is_refused() -> None:
    with pytest.raises(vdso_patch.Unpatchable, match="no free space"):
        vdso_patch._code_offset(b"x" * 4000 + bytes(96))
