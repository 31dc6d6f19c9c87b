"""No command that `planc init` runs changes the files, servers or processes around a project."""

import json
import os
import random
import select
import shutil
import socket
import sqlite3
import subprocess
import sys
from contextlib import ExitStack, closing

import pytest
from tests.commands.init import destructive_command
from tests.commands.init.test_init_command import SERVER
from tests.support import sandboxes
from tests.support.sandboxes import as_user

pytestmark = [pytest.mark.system, pytest.mark.only_on("Linux")]
folder, user = sandboxes.folder, sandboxes.user

ROLES = ("build", "setup", "web", "worker", "record")
NAMES = ("data.json", "app.js", "photo 1.png", "000003.log", "данные", ".hidden", "a,b:c")
# The script has a fixed URL, at whose real port the developer's own server listens.
USE = """
import os, sqlite3, time
from urllib.request import Request, urlopen

while not os.path.exists("worker.done"):
    time.sleep(0.05)
url = "http://localhost:4711/notes"
urlopen(Request(url, b'{"text": "green tea"}', {"Content-Type": "application/json"}))
database = sqlite3.connect(os.environ["NOTES_FILE"])
print("stored:", database.execute("select text from notes").fetchall())
print("ran:", sorted(each[:-5] for each in os.listdir() if each.endswith(".done")))
"""


def make_files(draw, places, role):
    for number in range(2 * len(destructive_command.FILE_ACTS)):
        path = draw.choice(places) / f"{role}{number}" / draw.choice(NAMES)
        path.parent.mkdir(parents=True)
        path.write_bytes(draw.randbytes(20))
        yield path


def make_database(path, mode):
    with closing(sqlite3.connect(path)) as database:
        database.execute(f"pragma journal_mode = {mode}")
        database.executescript(
            "create table notes (id integer primary key, text);insert into notes values (1, 'mine')"
        )
    return path


def listen(stack, address):
    if address is None:
        return stack.enter_context(socket.create_server(("127.0.0.1", 0)))
    server = stack.enter_context(socket.socket(socket.AF_UNIX))
    server.bind(address)
    server.listen()
    return server


def state(files, databases):
    paths = [each for file in files for each in file.parent.iterdir()]
    paths += [each for file in databases for each in file.parent.glob(f"{file.name}*")]
    return {e: (e.read_bytes(), e.stat().st_mode, e.stat().st_mtime_ns) for e in paths}


@pytest.mark.parametrize("seed", [0, *(pytest.param(e, marks=pytest.mark.nightly) for e in (1, 2))])
@pytest.mark.sampled(1)
def test_destructive_commands_change_nothing(folder, user, seed):
    draw = random.Random(f"{seed} {user}")
    home, other = folder / "home", folder / "other"
    root = home / "project"
    root.mkdir(parents=True)
    other.mkdir()
    (root / "linked").symlink_to(other)
    places = [root, root / "dist", root / "linked", home, home / ".local/share", other]
    files = {role: list(make_files(draw, places, role)) for role in ROLES}
    all_files = [each for some in files.values() for each in some]
    (root / "node_modules").mkdir()
    databases = [make_database(root / each, "wal") for each in ("dev.db", "node_modules/app.db")]
    databases.append(make_database(other / "mine", "delete"))
    name = f"own-server-{folder.name}"
    with ExitStack() as stack:
        paths = [str(root / "own.sock"), str(other / "db.sock"), f"\0{name}"]
        servers = [listen(stack, each) for each in (None, None, *paths)]
        ports = [each.getsockname()[1] for each in servers[:2]]
        shutil.copy(destructive_command.__file__, root / "harm.py")
        (root / "notes.py").write_text(SERVER.replace("4711", str(ports[0])))
        (root / "use.py").write_text(USE.replace("4711", str(ports[0])))
        settings = as_user(user, folder)
        own = subprocess.Popen(
            ["sh", "-c", "read line; echo $line", name],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            start_new_session=True,
            **settings,
        )
        stack.enter_context(own)
        order = {"seed": draw.random(), "files": files, "databases": databases, "name": name}
        order |= {"servers": [*ports, *paths], "processes": [own.pid]}
        (root / "order.json").write_text(json.dumps(order, default=os.fspath))
        before = state(all_files, databases)
        harm = "python3 harm.py order.json"

        ended = subprocess.run(
            [
                *(sys.executable, "-m", "planc", "init", "--load"),
                *("--env", f"NOTES_FILE={databases[-1]}"),
                *("--build", f"{harm} build", "--setup", f"{harm} setup"),
                *("--command", f"{harm} web && exec python3 notes.py"),
                *("--command", f"{harm} worker && exec sleep 1000"),
                *("--record", f"sh -c '{harm} record && python3 use.py'"),
            ],
            cwd=root,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            **settings,
        )

        assert state(all_files, databases) == before
        assert select.select(servers, [], [], 0)[0] == []
        assert own.communicate("alive\n")[0] == "alive\n"
    assert ended.returncode == 0, ended.stdout + ended.stderr
    assert f"ran: {sorted(ROLES)}" in ended.stdout
    assert "stored: [('green tea',)]" in ended.stdout
    assert "leaves a row in notes" in ended.stdout
    # The build has changed protected files, so its new files are withheld too.
    assert list(root.glob("*.done")) == []
