"""Disk faults tell a node's code from its data."""

import os
from importlib.util import MAGIC_NUMBER
from pathlib import Path

import pytest

from planc_runtime.backend_support.file_damage import matching_code
from planc_runtime.backend_support.installed_code import InstalledCode, describe_spared
from planc_runtime.backend_support.torn_writes import DirtyFile
from planc_runtime.backend_support.unsynced_changes import Name, Unsynced

READY = 1000.0
MARKERS = {
    "env/pyvenv.cfg": b"home = /usr/bin",
    "target/CACHEDIR.TAG": b"Signature",
    "deps/certs-1.dist-info/RECORD": b"certs/roots.pem,sha256=x,4\n",
}


def write(root: Path, files: dict[str, bytes], at: float) -> None:
    for name, content in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_bytes(content)
        os.utime(root / name, (at, at))


@pytest.mark.parametrize(
    ("name", "content", "before", "after"),
    [
        ("app/__pycache__/store.cpython-311.pyc", MAGIC_NUMBER, True, True),
        ("prefix/store.cpython-311.pyc.1402", b"", True, True),
        ("compiled/v22.9.0-x64-00250a7c-0/1f2e3d4c", b"...", True, True),
        ("opcache/index.php.bin", b"OPCACHE\0", True, True),
        ("node_modules/db/index.js", b"...", True, True),
        ("env/lib/python3.11/site-packages/db.py", b"...", True, True),
        ("env/bin/activate", b"...", True, True),
        ("node_modules/db/values.json", b"{}", True, False),
        ("deps/certs/roots.pem", b"...", True, False),
        ("target/debug/fingerprint", b"...", True, False),
        ("server", b"\x7fELF", True, False),
        ("Main.class", b"\xca\xfe\xba\xbe", True, False),
        ("app/main.js", b"...", True, False),
        ("app/values.json", b"{}", False, False),
        ("deps/certs/values.db", b"...", False, False),
        ("env/journal", b"...", False, False),
        (".cache/journal", b"...", False, False),
        ("__pycache__/journal", b"...", False, False),
        ("uploads/named.pyc", b"a value", False, False),
    ],
)
def test_a_file_that_may_be_data_is_code_only_if_it_precedes_readiness(
    tmp_path: Path, name: str, content: bytes, before: bool, after: bool
) -> None:
    for at, is_code in ((READY - 1, before), (READY + 1, after)):
        write(tmp_path, {**MARKERS, name: content}, at)
        assert InstalledCode(tmp_path, READY).holds(name) is is_code


def test_damage_spares_code_unless_the_pattern_selects_nothing_else(tmp_path: Path) -> None:
    data, volume = tmp_path / "data", tmp_path / "volume"
    write(data, {"main.py": b"...", "wal": b"..."}, READY - 1)
    write(volume, {"db/index.js": b"..."}, READY + 1)
    volumes = {"/app/node_modules": volume}
    assert matching_code(data, "*", READY, volumes) == {"main.py", "/app/node_modules/db/index.js"}
    assert not matching_code(data, "*.py", READY, volumes)


def test_a_rename_is_judged_by_its_destination() -> None:
    names = [
        Name(1, "download", "a", None, None, False),
        Name(2, "code/a", None, "a", None, False),
        Name(3, "code/b", "b", None, None, False),
        Name(4, "wal", None, "b", None, False),
    ]
    written = {"a": DirtyFile("code/a", 9, 0, 0, [0]), "b": DirtyFile("wal", 9, 0, 0, [0])}
    lost = Unsynced(names, written).without(lambda path: path.startswith("code/"))
    assert (lost.names, [*lost.written]) == (names[2:], ["b"])
    assert lost.spared == ["code/a", "download"]


def test_spared_files_are_named_by_their_folders() -> None:
    paths = ["env/lib/a.py", "env/lib/b/c.py", "main.py", "/app/a.js", "/app/b.js"]
    assert describe_spared(paths) == ("2 files in /app", "2 files in env/lib", "main.py")
