"""`planc init` learns from a HAR file and then from a person, against containers."""

import json
import os
import pty
import re
import subprocess
import sys
from pathlib import Path
from urllib.request import Request, urlopen

import pytest

from support.docker import require_engine

ROOT = Path(__file__).parents[3]
SERVER = """
import json, uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from redis import Redis

store = Redis("store", decode_responses=True)

class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.reply(200 if (found := store.hgetall(self.path[1:].replace("/", ":"))) else 404, found)

    def do_POST(self):
        fields = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        store.hset(f"{self.path[1:]}:{(key := uuid.uuid4())}", mapping=fields)
        self.reply(201, {"id": str(key)})

    def reply(self, status, value):
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(value).encode())

ThreadingHTTPServer(("", 8000), Handler).serve_forever()
"""
COMPOSE = """
services:
  web:
    image: planc.invalid/python
    command: python /server.py
    init: true
    ports: ["8000"]
    volumes: ["./server.py:/server.py:ro"]
    depends_on: [store]
  store:
    image: planc.invalid/redis
    expose: [6379]
"""
KEY = "7c9e6679-7425-40de-944b-e07fc1f90ae7"


def entry(method: str, path: str, body: object, status: int, answer: object) -> object:
    kind = [{"name": "Content-Type", "value": "application/json"}]
    request = {"method": method, "url": f"https://pets.example.com{path}", "headers": kind}
    if body:
        request["postData"] = {"mimeType": "application/json", "text": json.dumps(body)}
    content = {"mimeType": "application/json", "text": json.dumps(answer)}
    return {"request": request, "response": {"status": status, "headers": kind, "content": content}}


@pytest.mark.system
def test_a_second_recording_adds_to_the_plan_of_a_har_file(tmp_path: Path) -> None:
    require_engine()
    subprocess.run([sys.executable, ROOT / "plans/compose/base_images.py"], check=True)
    (tmp_path / "server.py").write_text(SERVER)
    (tmp_path / "compose.yaml").write_text(COMPOSE)
    entries = [
        entry("POST", "/pets", {"name": "Rex"}, 201, {"id": KEY}),
        entry("GET", f"/pets/{KEY}", None, 200, {"name": "Rex"}),
    ]
    (tmp_path / "pets.har").write_text(json.dumps({"log": {"version": "1.2", "entries": entries}}))
    command, plan = [sys.executable, "-m", "planc", "init"], tmp_path / "plans/stack.plan"

    first = subprocess.run(
        [*command, "--har", "pets.har"], cwd=tmp_path, capture_output=True, text=True, check=False
    )

    assert first.returncode == 0, first.stdout + first.stderr
    assert "is shown by GET /pets/{id} as it is stored" in first.stdout
    assert "expect reached" not in plan.read_text(), first.stdout
    for file in (plan, plan.with_name("stack_requests.plan")):
        assert "example.com" not in file.read_text()
    plan.write_text(plan.read_text().replace("within 5s", "within 7s"))

    terminal, other_end = pty.openpty()
    with subprocess.Popen(command, cwd=tmp_path, stdin=other_end, stdout=other_end) as person:
        os.close(other_end)
        shown = ""
        while "press Enter" not in shown:
            shown += os.read(terminal, 4096).decode()
        url = re.search(r"recording at (\S+)", shown)[1]
        kind = {"Content-Type": "application/json"}
        pet = json.load(urlopen(Request(f"{url}/pets", b'{"name": "Bello"}', kind)))
        urlopen(f"{url}/pets/{pet['id']}").read()
        urlopen(Request(f"{url}/toys", b'{"label": "Ball"}', kind)).read()
        os.write(terminal, b"\n")
        while "try it" not in shown and person.poll() is None:
            shown += os.read(terminal, 4096).decode()
    os.close(terminal)

    assert person.returncode == 0, shown
    selected = re.findall(r"acknowledged \w+\.(\w+)", plan.read_text())
    assert sorted(set(selected)) == ["create_pet", "create_toy"], shown
    assert re.search("create_pet by .* within 7s", plan.read_text())
    assert "running the updated plans/stack.plan without faults" in shown
    assert "plans/stack.plan keeps your edits, which this summary does not show" in shown
