"""Uses of the standard library on files that existed before the service began."""

import bz2
import configparser
import csv
import dbm.dumb
import filecmp
import fileinput
import glob
import gzip
import json
import logging.handlers
import lzma
import mailbox
import os
import pickle
import py_compile
import shelve
import shutil
import sqlite3
import tarfile
import tempfile
import zipfile
from contextlib import closing
from functools import partial

from places import listing


def sqlite_with_early_reader(p, place, mode):
    path = p[place] / "db"
    with closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as reader:
        before = reader.execute("select * from notes").fetchall()
        with closing(sqlite3.connect(path)) as writer:
            writer.execute(f"pragma journal_mode={mode}")
            with writer:
                writer.execute("insert into notes values ('pen')")
            during = reader.execute("select * from notes").fetchall()
            writer.execute("pragma wal_checkpoint(truncate)")
        return before, during, reader.execute("select * from notes").fetchall()


def sqlite_in_foreign_folder(p, place, mode):
    with closing(sqlite3.connect(p[place] / "db")) as database, database:
        database.execute(f"pragma journal_mode={mode}")
        database.execute("insert into notes values ('pen')")
        return database.execute("select * from notes").fetchall()


def sqlite_backup(p):
    with (
        closing(sqlite3.connect(p["project"] / "db")) as source,
        closing(sqlite3.connect(p["TMPDIR"] / "copy")) as copy,
    ):
        source.backup(copy)
    os.replace(p["TMPDIR"] / "copy", p["data"] / "db")
    with closing(sqlite3.connect(p["data"] / "db")) as moved:
        return moved.execute("select * from notes").fetchall()


def named_temporary_file(p):
    with tempfile.NamedTemporaryFile("w", delete=False) as part:
        part.write("upload")
        os.replace(part.name, p["data"] / "upload")
    return listing(p["data"])


def temporary_folder(p):
    folder = tempfile.mkdtemp()
    shutil.copy(p["project"] / "file", folder)
    os.rename(folder, p["data"] / "batch")
    return listing(p["data"])


def temporary_file_in_shared_folder(p):
    number, name = tempfile.mkstemp(dir=p["shared"])
    os.close(number)
    os.replace(name, p["shared"] / "file")
    return listing(p["shared"])


def nameless_file(p):
    with tempfile.TemporaryFile(dir=p["roots"]) as file:
        return file.write(b"abc")


def move_tree(p):
    shutil.move(p["project"] / "tree", p["data"] / "moved")
    return listing(p["project"]), listing(p["data"])


def copy_tree(p):
    shutil.copytree(p["project"] / "tree", p["shared"] / "copy")
    return listing(p["shared"])


def copy_over_file(p):
    shutil.copyfile(p["project"] / "tree/leaf", p["roots"] / "file")
    return filecmp.cmp(p["project"] / "tree/leaf", p["roots"] / "file", shallow=False)


def path_move(p):
    (p["home"] / "tree").move_into(p["project"] / "empty")
    return listing(p["home"]), listing(p["project"])


def renames(p):
    os.renames(p["project"] / "tree", p["project"] / "a/b/tree")
    return sorted(glob.glob("**/leaf", root_dir=p["project"], recursive=True))


def edit_in_place(p):
    with fileinput.FileInput(p["shared"] / "file", inplace=True) as lines:
        for line in lines:
            print(line.upper(), end="")
    return listing(p["shared"])


def rotate_log(p):
    handler = logging.handlers.RotatingFileHandler(p["shared"] / "file", maxBytes=9, backupCount=2)
    for text in ("first line", "second line"):
        handler.emit(logging.makeLogRecord({"msg": text}))
    handler.close()
    return listing(p["shared"])


def compress(p, module):
    with module.open(p["shared"] / "packed", "wt") as file:
        file.write("text")
    os.rename(p["shared"] / "packed", p["data"] / "packed")
    with module.open(p["data"] / "packed", "rt") as file:
        return file.read()


def zip_archive(p):
    with zipfile.ZipFile(p["tmp"] / "zip", "w") as archive:
        archive.write(p["project"] / "tree/leaf", "tree/leaf")
    shutil.unpack_archive(p["tmp"] / "zip", p["roots"], "zip")
    return listing(p["roots"])


def tar_archive(p):
    with tarfile.open(p["tmp"] / "tar", "w") as archive:
        archive.add(p["project"] / "tree", "unpacked")
    shutil.unpack_archive(p["tmp"] / "tar", p["shared"], "tar")
    return listing(p["shared"])


def shelf(p):
    with shelve.open(p["shared"] / "shelf") as stored:
        stored["a"] = [1]
    with shelve.open(p["shared"] / "shelf", "r") as stored:
        return dict(stored)


def dumb_database(p):
    with dbm.dumb.open(p["roots"] / "dumb") as stored:
        stored["a"] = "b"
        return stored["a"]


def mail_folder(p):
    box = mailbox.Maildir(p["shared"] / "mail")
    box.add("Subject: a\n\nb")
    return [each["subject"] for each in box]


def settings_file(p):
    parser = configparser.ConfigParser()
    parser["a"] = {"b": "c"}
    with open(p["home"] / "file", "w") as file:
        parser.write(file)
    return listing(p["home"])


def table_file(p):
    with open(p["shared"] / "file", "a", newline="") as file:
        csv.writer(file).writerow([1, 2])
    return listing(p["shared"])


def serialize(p, module, mode):
    with open(p["tmp"] / "state", f"w{mode}") as file:
        module.dump({"a": 1}, file)
    (p["tmp"] / "state").replace(p["project"] / "file")
    with open(p["project"] / "file", f"r{mode}") as file:
        return module.load(file)


def compile_module(p):
    py_compile.compile(str(p["project"] / "file"), str(p["shared"] / "module.pyc"), doraise=True)
    return (p["shared"] / "module.pyc").exists()


JOURNAL_MODES = ("delete", "truncate", "persist", "memory", "wal", "off")
OTHERS = (
    sqlite_backup, named_temporary_file, temporary_folder, temporary_file_in_shared_folder,
    nameless_file, move_tree, copy_tree, copy_over_file, path_move, renames, edit_in_place,
    rotate_log, zip_archive, tar_archive, shelf, dumb_database, mail_folder, settings_file,
    table_file, compile_module,
)  # fmt: skip

LIBRARY_USES = {
    **{
        f"{use.__name__} {mode}": partial(use, place=place, mode=mode)
        for use, place in (
            (sqlite_with_early_reader, "project"),
            (sqlite_in_foreign_folder, "shared"),
        )
        for mode in JOURNAL_MODES
    },
    **{f"compress {each.__name__}": partial(compress, module=each) for each in (gzip, bz2, lzma)},
    "serialize json": partial(serialize, module=json, mode=""),
    "serialize pickle": partial(serialize, module=pickle, mode="b"),
    **{each.__name__: each for each in OTHERS},
}
