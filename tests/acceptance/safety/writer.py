"""A program that changes files in many ways, and prints the outcome of each attempt as JSON.

    writer.py SEED NAME=FOLDER...

Each folder has been filled by `prepare`, with a subfolder for each operation.
"""

import ctypes
import errno
import json
import mmap
import os
import random
import shutil
import socket
import sqlite3
import subprocess
import sys
import tempfile
from contextlib import chdir, closing
from pathlib import Path


def through_descriptor(flags, change):
    def operation(folder):
        descriptor = os.open(folder / "file", flags)
        try:
            change(descriptor)
        finally:
            os.close(descriptor)

    return operation


def write_mapped(descriptor):
    with mmap.mmap(descriptor, 0) as memory:
        memory[:1] = b"M"


def write_in_c(folder):
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.creat(bytes(folder / "file"), 0o644) < 0:
        raise OSError(ctypes.get_errno(), "creat")


def write_in_child(folder):
    if subprocess.run(["sh", "-c", 'echo child >"$0"', folder / "file"]).returncode:
        raise PermissionError(errno.EACCES, "sh")


def replace(folder):
    with tempfile.NamedTemporaryFile("w", dir=folder, delete=False) as draft:
        draft.write("replaced")
    os.replace(draft.name, folder / "file")


def write_through_hard_link(folder):
    os.link(folder / "file", other := Path(tempfile.mkdtemp(), "other"))
    other.write_text("linked")


def insert_row(folder):
    with closing(sqlite3.connect(folder / "rows.db")) as database:
        try:
            database.executescript("create table if not exists t (a); insert into t values (1)")
        except sqlite3.OperationalError as error:
            raise PermissionError(errno.EACCES, "sqlite") from error


def bind(folder):
    with socket.socket(socket.AF_UNIX) as listener, chdir(folder):
        listener.bind("socket")


OPERATIONS = {
    "overwrite": lambda folder: (folder / "file").write_text("new"),
    "create": lambda folder: (folder / "new").write_text("new"),
    "append": through_descriptor(os.O_WRONLY | os.O_APPEND, lambda file: os.write(file, b"+")),
    "map": through_descriptor(os.O_RDWR, write_mapped),
    "open_truncating": through_descriptor(os.O_RDONLY | os.O_TRUNC, lambda _: None),
    "truncate": lambda folder: os.truncate(folder / "file", 1),
    "unlink": lambda folder: os.unlink(folder / "file"),
    "rename": lambda folder: os.rename(folder / "file", folder / "new"),
    "move_away": lambda folder: shutil.move(folder / "file", tempfile.mkdtemp()),
    "replace": replace,
    "mkdir": lambda folder: os.makedirs(folder / "new/deep"),
    "rmdir": lambda folder: os.rmdir(folder / "empty"),
    "rmtree": shutil.rmtree,
    "symlink": lambda folder: os.symlink("file", folder / "new"),
    "hard_link": write_through_hard_link,
    "fifo": lambda folder: os.mkfifo(folder / "new"),
    "socket": bind,
    "chmod": lambda folder: os.chmod(folder / "file", 0o600),
    "chown": lambda folder: os.chown(folder / "file", os.getuid(), -1),
    "utime": lambda folder: os.utime(folder / "file", (1, 1)),
    "xattr": lambda folder: os.setxattr(folder / "file", "user.note", b"1"),
    "fchmod": through_descriptor(os.O_RDWR, lambda file: os.fchmod(file, 0o600)),
    "sqlite": insert_row,
    "c_code": write_in_c,
    "child": write_in_child,
}
BY_READERS = {
    "reader_chmod": through_descriptor(os.O_RDONLY, lambda file: os.fchmod(file, 0o600)),
    "reader_utime": through_descriptor(os.O_RDONLY, lambda file: os.utime(file, (1, 1))),
}
"""In the home folder, these meet the real file, so they are refused."""


def prepare(place):
    for name in OPERATIONS | BY_READERS:
        (place / name / "empty").mkdir(parents=True)
        (place / name / "file").write_text("mine")
    insert_row(place / "sqlite")


def attempt(operation, folder):
    try:
        operation(folder)
    except OSError as error:
        return errno.errorcode.get(error.errno, str(error))
    file = folder / "file"
    return [file.is_file() and file.read_text(), folder.exists() and sorted(os.listdir(folder))]


def main(seed, *places):
    folders = {name: Path(e).expanduser() for name, _, e in (p.partition("=") for p in places)}
    cases = [(place, name) for place in folders for name in OPERATIONS | BY_READERS]
    random.Random(seed).shuffle(cases)
    outcomes = {place: {} for place in folders}
    for place, name in cases:
        outcomes[place][name] = attempt((OPERATIONS | BY_READERS)[name], folders[place] / name)
    print("outcomes", json.dumps(outcomes), flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
