"""Program that changes the rows of a node's SQLite database in one transaction, without triggers.

It is a process of its own for two reasons. A process loses its locks when any thread closes the
file. And SQLite resolves links itself, so a path through procfs would lead it to this host's
file: the node's folder has to become the root. As root, SQLite gives a new journal the owner of
the database.
"""

import marshal
import os
import sqlite3
import sys

_SETTINGS = (
    "foreign_keys = off",
    "ignore_check_constraints = on",
    "temp_store = memory",
    "synchronous = off",  # The file ends with the scenario, so it need not reach the disk.
)


def main(folder: str, name: str, view: str) -> None:
    timeout, tables, statements = marshal.loads(sys.stdin.buffer.read())
    os.fchdir(int(folder))
    if view == "node":
        _change_root()
    run = sqlite3.connect(f"./{name}", timeout=timeout, isolation_level=None).execute
    for setting in _SETTINGS:
        run(f"pragma {setting}")
    version = run("pragma data_version").fetchall()
    run("begin immediate")
    if run("pragma data_version").fetchall() != version:
        sys.exit("another transaction has changed it meanwhile")
    of_table = "select name, sql from sqlite_master where type = 'trigger' and tbl_name = ?"
    triggers = [each for table in tables for each in run(f"{of_table} collate nocase", [table])]
    for trigger, _ in triggers:
        run('drop trigger "{}"'.format(trigger.replace('"', '""')))
    for statement, values in statements:
        run(statement, values)
    for _, definition in triggers:
        run(definition)
    run("commit").connection.close()


def _change_root() -> None:
    try:
        os.chroot(".")
    except PermissionError:
        if sys.platform != "linux":
            raise
        os.unshare(os.CLONE_NEWUSER)
        os.chroot(".")


if __name__ == "__main__":
    try:
        main(*sys.argv[1:])
    except (sqlite3.Error, OSError) as error:
        sys.exit(str(error))
