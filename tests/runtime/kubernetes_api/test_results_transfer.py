"""Tests of what enters and leaves the runner pod: the project, results and Secret values."""

import asyncio
import base64
import gzip
import json
import os
import string
from random import Random

import pytest

from planc.execution.remote.kubernetes.project_upload import ProjectUpload
from planc.execution.remote.kubernetes.target import Target
from planc.execution.remote.remote_session import RemoteSession
from planc.execution.remote.runner_image.builder import _write as _write_image
from planc.execution.runner.request import RunRequest
from planc.project.project import Project
from planc_runtime.kubernetes_api.runner.secret_filter import SecretFilter
from planc_runtime.remote.protocol import Message, receive
from planc_runtime.remote.session import RunnerSession
from planc_runtime.results import progress_messages

PASSWORD = 's3cr"et/pa55'
KEY = "-----BEGIN KEY-----\nMIIEvQIBADANBgkqhkiG9w0B\nAQEFAASCBKcwggSjAgEAAoIB\n"


@pytest.fixture
def copy(tmp_path):
    secrets = SecretFilter()
    secrets.add([PASSWORD + "\n", KEY, "postgres", "1"])

    def redacted(name: str, content: bytes) -> bytes:
        source = tmp_path / "reports/p/scenarios/t" / name
        source.parent.mkdir(parents=True, exist_ok=True)
        source.write_bytes(content)
        result = secrets.copy(source, tmp_path / "out").read_bytes()
        assert source.read_bytes() == content
        return result

    redacted.secrets = secrets
    return redacted


def test_a_secret_is_removed_in_each_form(copy):
    forms = [PASSWORD, json.dumps(PASSWORD)[1:-1], base64.b64encode(PASSWORD.encode()).decode()]
    forms += KEY.splitlines()[1:]
    text = "".join(f"12:00 n1 value={each} count 1\n" for each in forms).encode()
    expected = "".join(f"12:00 n1 value={'*' * len(each)} count 1\n" for each in forms).encode()
    assert copy("logs/n1.log", text) == expected
    assert gzip.decompress(copy("metrics/n1.txt.gz", gzip.compress(text))) == expected
    assert gzip.decompress(copy("metrics/n2.txt.gz", gzip.compress(text)[:-8])) == expected


@pytest.mark.parametrize(
    "value", ["amqp://app:q7Lw2xVn@mq/shop", "[db]\nport = 5432\npassword = q7Lw2xVn\n"]
)
def test_the_password_inside_a_secret_is_removed(copy, value):
    copy.secrets.add([value])
    assert copy("logs/n1.log", b"port 5432 refused q7Lw2xVn") == b"port 5432 refused ********"


def test_a_secret_that_names_the_plan_leaves_the_results_readable(copy):
    record = {"version": 1, "plan": "postgres", "folder": "postgres/t", "because": PASSWORD}
    expected = {**record, "because": "*" * len(PASSWORD)}
    assert json.loads(copy("summary.json", json.dumps(record).encode())) == expected
    assert json.loads(copy.secrets.progress_line(json.dumps(record))) == expected
    for name in ("files/summary.json", "files/run.json"):
        assert b"postgres" not in copy(name, json.dumps(record).encode())


REPORTING = """
import json, sys
with open(json.load(open("request.json"))["progress"], "w") as progress:
    progress.write(sys.argv[1])
"""


@pytest.mark.process
@pytest.mark.parametrize("is_reported", [True, False])
@pytest.mark.parametrize("seed", range(3))
def test_no_secret_leaves_the_pod_in_the_name_of_a_file(tmp_path, seed, is_reported):
    draw, scenario = Random(seed), tmp_path / "reports/p/scenarios/t"
    values = ["".join(draw.choices(string.ascii_letters, k=draw.randint(8, 40))) for _ in range(9)]
    for number, value in enumerate(values):
        name = draw.choice(["data/n1/sess_{}", "files/{}.txt", "data/n2/{}/rows"]).format(value)
        (scenario / name).parent.mkdir(parents=True, exist_ok=True)
        (scenario / name).write_text(f"content {number}")
    secrets, sent = SecretFilter(), []
    secrets.add(values)
    result = progress_messages.ScenarioResult("p::t", folder="p/scenarios/t")
    line = progress_messages.encode(result) if is_reported else ""
    fields = {
        "session": 1,
        "root": tmp_path,
        "reports": tmp_path / "reports",
        "request": {},
        "request_file": tmp_path / "request.json",
        "arguments": ["-c", REPORTING, line],
        "environment": {},
        "exchanged": [],
    }

    async def send(message):
        reader = asyncio.StreamReader()
        reader.feed_data(message)
        sent.append(await receive(reader))

    async def run():
        return await RunnerSession(tmp_path, fields, secrets, send).start()

    assert asyncio.run(run()) == 0
    everything = repr([(each.fields, each.payload) for each in sent])
    assert [each for each in values if each in everything] == []
    assert [everything.count(f"content {each}") for each in range(9)] == [1] * 9


def test_the_pod_can_write_only_results(tmp_path):
    root = tmp_path / "project"
    (root / "reports").mkdir(parents=True)
    (root / "reports/link").symlink_to(tmp_path)
    request = RunRequest(root=root, reports=root / "reports")
    with open(os.devnull, "w") as progress:
        session = RemoteSession(request, Target(context="c", namespace="n"), progress.fileno())
    allowed = ["reports/p/log.txt", "project/.planc/baselines/a.json"]
    for path in (*allowed, "project/conftest.py", "reports/../x", "reports/link/x", "reports", ""):
        session.store(Message("file", {"path": path, "first": True, "last": True}, b"x"))
    session.exit(0)
    written = [os.path.join(top, name) for top, _, names in os.walk(tmp_path) for name in names]
    assert sorted(written) == [f"{root}/.planc/baselines/a.json", f"{root}/reports/p/log.txt"]


def test_credentials_and_the_image_stay_on_this_host(tmp_path, monkeypatch):
    root = tmp_path / "project"
    for name in ("planc.yaml", ".env", "kubeconfig", "chart/.helmignore", "reports/old", "../key"):
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text("")
    _write_image(root / "planc-image.tar", "i:1", [])
    (root / "outside").symlink_to(tmp_path / "key")
    monkeypatch.setenv("KUBECONFIG", str(root / "kubeconfig"))
    upload, request = ProjectUpload(Project.find(root)), RunRequest(root=root)
    assert sorted(upload.changes(request)[0]) == ["project/chart/.helmignore", "project/planc.yaml"]
    (root / "chart/.helmignore").rename(root / "new")
    assert upload.changes(request) == ({"project/new": root / "new"}, ["project/chart/.helmignore"])
