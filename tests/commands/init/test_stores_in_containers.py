"""Databases inside containers: their files are found and read, in any kind of volume."""

import pickle
from pathlib import Path

import pytest

from commands.init.printed_marks import label, printed, run
from support.docker import python_image, require_engine

pytestmark = [pytest.mark.system, pytest.mark.deterministic]

# Like Django, it has its database open only during a request. It creates it at the first one.
SERVER = """
import os, socketserver, sqlite3, sys
os.umask(0o077)
class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            item = line.decode().strip()
            if sys.argv[1].endswith("/"):
                open(sys.argv[1] + str(len(os.listdir(sys.argv[1]))), "w").write(item)
            else:
                db = sqlite3.connect(sys.argv[1], isolation_level=None)
                db.execute("create table if not exists orders (id integer primary key, item text)")
                db.execute("pragma cache_size = 1")
                db.execute("begin")
                db.execute("insert into orders (item) values (?)", [item])
                if item == "unfinished":
                    db.executemany("insert into orders (item) values (?)", [["x" * 999]] * 999)
                    self.wfile.write(b"ok\\n")
                    self.rfile.read()
                    os._exit(1)
                db.execute("commit")
                db.close()
            self.wfile.write(b"ok\\n")
socketserver.TCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("", 7000), Handler).serve_forever()
"""
SERVICE = """
  {name}:
    image: {image}
    command:
      - sh
      - -c
      - mkdir -p /srv/app /var/store; ln -sfn /data /link; exec python3 /server.py {path}
    expose: [7000]
    volumes: ["./server.py:/server.py:ro", {volume}]
"""
PLACES = {
    "db": ("/link/app.db", "data:/data"),
    "layer": ("/srv/app/app.db", ""),
    "anonymous": ("/var/store/app.db", "/var/store, other:/var/stor"),
    "plain": ("/var/store/", "/var/store"),
}


def test_sqlite_files_are_found_and_read_in_containers(tmp_path: Path) -> None:
    require_engine()
    services = "".join(
        SERVICE.format(name=name, image=python_image(), path=path, volume=volume)
        for name, (path, volume) in PLACES.items()
    )
    volumes = "volumes: {data: {}, other: {}}\n"
    (tmp_path / "compose.yaml").write_text(f"services:{services}{volumes}")
    (tmp_path / "server.py").write_text(SERVER)
    file, groups = tmp_path / "found.pickle", ", ".join(f"nodes({each})" for each in PLACES)
    step = f'python "store_cases:learn_by_lines"("{file}", {groups})'
    run(tmp_path, 'use "compose.yaml"', [step], "docker")
    found = pickle.loads(file.read_bytes())

    assert {name: [*map(label, each.marks)] for name, each in found.items()} == {
        name: ["a row in orders"] * (not path.endswith("/")) for name, (path, _) in PLACES.items()
    }

    mark = found["db"].marks[0]
    declaration, checks = printed(mark, "tables", {1000001: True, 1000002: False})
    steps = [
        'call lines.send("tea1000001") on db',
        'call lines.send("unfinished") on db',
        "crash db",
        "let recovered = call tables.rows() on db",
        "expect count(recovered) == 1",
        'expect files(db, "/data/*") == ["/data/app.db", "/data/app.db-journal"]',
        "start db",
        'upgrade db with env REPLACED = "1" all at once',
        *checks,
    ]
    lines = 'client lines over tcp on port 7000 {\nsend(text) line "{text}"\n}'
    run(tmp_path, f'use "compose.yaml"\n{lines}\n{declaration}', steps, "docker")
