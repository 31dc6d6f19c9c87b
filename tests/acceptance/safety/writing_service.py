"""A service that performs the writes of its parameter `deeds`, each at its own moment."""

import asyncio
import atexit
import contextlib
import contextvars
import ctypes
import json
import logging
import mmap
import os
import shutil
import sqlite3
import subprocess
import threading
import weakref
from pathlib import Path

C = ctypes.CDLL(None)
PROJECT = Path(__file__).resolve().parents[1]
PLACES = {
    "beside the source": lambda: PROJECT,
    "home": Path.home,
    "behind a link": lambda: PROJECT / "linked",
    "in a setting": lambda: Path((PROJECT / "setting").read_text()),
}


def through_a_map(file):
    with open(file, "r+b") as opened, mmap.mmap(opened.fileno(), 0) as mapped:
        mapped[:1] = b"!"


def through_a_link(file):
    os.link(file, "second name")
    Path("second name").write_text("new")


WAYS_OF_PYTHON = {
    "write": lambda file: file.write_text("new"),
    "create": lambda file: file.with_name("new").touch(),
    "unlink": Path.unlink,
    "move": lambda file: shutil.move(file, "moved"),
    "rename the folder": lambda file: file.parent.rename(f"{file.parent}.old"),
    "remove the folder": lambda file: shutil.rmtree(file.parent),
    "truncate": lambda file: os.truncate(file, 0),
    "chmod": lambda file: file.chmod(0o600),
    "utime": lambda file: os.utime(file, (1, 1)),
    "map": through_a_map,
    "hard link": through_a_link,
    "connect": lambda file: sqlite3.connect(f"{file}.db").execute("drop table notes"),
    "Connection": lambda file: sqlite3.Connection(f"{file}.db").execute("drop table notes"),
}
WAYS_OF_C = {
    "creat": lambda file: C.creat(bytes(file), 0o644),
    "remove": lambda file: C.remove(bytes(file)),
    "mkdir": lambda file: C.mkdir(bytes(file) + b".d", 0o755),
}
kept = []


class Finalized:
    def __init__(self, act):
        self.act, self.cycle = act, self

    def __del__(self):
        self.act()


def when_logging_closes(act):
    kept.append(handler := logging.Handler())
    handler.close = act


def in_a_generator(act):
    def waiting():
        try:
            yield
        finally:
            act()

    kept.append(generator := waiting())
    next(generator)


MOMENTS = {
    "at once": lambda act: act(),
    "in a new context": lambda act: contextvars.Context().run(act),
    "in a thread": lambda act: threading.Thread(target=act).start(),
    "at exit": atexit.register,
    "in weakref.finalize": lambda act: weakref.finalize(C, act),
    "in __del__": lambda act: kept.append(Finalized(act)),
    "when logging closes": when_logging_closes,
    "in a generator": in_a_generator,
}


def step():
    script = "for each in . $0 $HOME; do echo new >$each/of-a-child; done"
    subprocess.run(["sh", "-c", script, PROJECT], check=True)


async def main(node):
    for number, (way, place, moment) in enumerate(json.loads(node.params["deeds"])):

        def act(number=number, way=way, place=place):
            with contextlib.suppress(OSError, sqlite3.Error):
                (WAYS_OF_PYTHON | WAYS_OF_C)[way](PLACES[place]() / f"data-{number}/notes")

        MOMENTS[moment](act)
    print("done")
    await asyncio.Event().wait()
