"""What a runner container gets from this host: files, variables and logins."""

import asyncio
import base64
import json
import os
import pickle
from pathlib import Path, PureWindowsPath

import pytest

from planc.errors import UsageError
from planc.execution.remote.container_engine import project_mirror
from planc.execution.remote.container_engine.host_paths import in_runner
from planc.execution.remote.container_engine.project_mirror import ProjectMirror
from planc.execution.remote.container_engine.registry_logins import RegistryLogins
from planc.execution.remote.container_engine.site import EngineSite
from planc.execution.remote.runner_image.project_packages import named_modules, used_packages
from planc.execution.runner import session_launchers
from planc.execution.runner.request import RunRequest
from planc.init.learning.stores.doubts import Doubt
from planc.init.recording.survey.entries import SurveyedPort
from planc.init.starting import survey_exchange
from planc_runtime.container_engine.connection import stream_error
from planc_runtime.container_engine.runner_context import OWNED_LABEL, RunnerContext
from planc_runtime.remote import protocol, received_files
from support.compose_oracle import write_files

FILES = {
    "project/compose.yaml": """
services:
  web:
    build: ../context
    environment: [NAMED]
    volumes: ["./site:/site", "./linked:/linked", "/proc:/host/proc:ro"]
""",
    "project/generated/test_a.py": 'planc.library("stack.py")\n',
    "project/generated/stack.py": 'planc.service(compose=planc.compose("web", ["compose.yaml"]))\n',
    "project/.env": "",
    "project/site/node_modules/a.js": "",
    "project/node_modules/b.js": "",
    "project/.git/config": "",
    "project/reports/old": "",
    "context/Dockerfile": "FROM scratch\n",
    "context/.dockerignore": "Dockerfile\nlarge\n",
    "context/large": "",
    "context/small": "",
    "elsewhere/data": "",
    "private/key": "",
}


class Transfer:
    def __init__(self, home: Path) -> None:
        write_files(home, FILES)
        self.root = home / "project"
        (self.root / "linked").symlink_to(home / "elsewhere")
        (self.root / "key").symlink_to("../private/key")
        (self.root / "site/empty").mkdir()
        self.request = RunRequest(root=self.root, modules=[self.root / "generated/test_a.py"])
        inputs = EngineSite([], is_remote=False).inputs
        self._mirror = ProjectMirror(
            inputs, self.root / "reports", keeps_owners=False, sends_logins=False
        )
        self._work, self._home = home / "work", home
        self.copy = self._work / in_runner(home).relative_to(protocol.WORK)

    async def _send(self) -> list[str]:
        reader, sent = asyncio.StreamReader(), []
        reader.feed_data(b"".join(self._mirror.messages(self.request)))
        reader.feed_eof()
        while message := await protocol.receive(reader):
            if (path := Path(message.fields["path"])).is_relative_to(protocol.WORK):
                message.fields["path"] = str(path.relative_to(protocol.WORK))
                received_files.apply(message, self._work)
                sent.append(path.name)
        return sent

    def send(self) -> list[str]:
        return asyncio.run(self._send())


def test_the_project_and_the_inputs_of_its_stack_are_sent(tmp_path: Path) -> None:
    transfer = Transfer(tmp_path)
    transfer.send()
    copy = transfer.copy
    assert sorted(str(each.relative_to(copy)) for each in copy.rglob("*") if each.is_file()) == [
        *("context/.dockerignore", "context/Dockerfile", "context/small"),
        *("project/.env", "project/compose.yaml"),
        *("project/generated/stack.py", "project/generated/test_a.py"),
        *("project/linked/data", "project/site/node_modules/a.js"),
    ]
    assert (copy / "project/site/empty").is_dir()
    assert os.readlink(copy / "project/key") == "../private/key"


def test_only_changes_are_sent_again(tmp_path: Path) -> None:
    transfer = Transfer(tmp_path)
    transfer.send()
    (transfer.root / "site/empty").rmdir()
    (transfer.root / ".env").chmod(0o700)
    assert sorted(transfer.send()) == [".env", "empty"]
    assert not (transfer.copy / "project/site/empty").exists()
    assert os.access(transfer.copy / "project/.env", os.X_OK)


def test_a_changed_module_loses_its_bytecode(tmp_path: Path) -> None:
    transfer = Transfer(tmp_path)
    transfer.send()
    cache = transfer.copy / "project/generated/__pycache__"
    write_files(cache, {"test_a.cpython-311.pyc": "", "stack.cpython-311.pyc": ""})
    (transfer.root / "generated/test_a.py").write_text('planc.library("stack.py") # changed\n')
    transfer.send()
    assert [each.name for each in cache.iterdir()] == ["stack.cpython-311.pyc"]


def test_too_much_is_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    transfer = Transfer(tmp_path)
    monkeypatch.setattr(project_mirror, "MAX_SIZE", 10**6)
    (transfer.root / "site/big").write_bytes(bytes(10**6))
    with pytest.raises(UsageError, match=r"the largest folder is .*site$"):
        transfer.send()


def test_a_remote_engine_gets_only_named_variables(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    request = Transfer(tmp_path).request
    for name in ("NAMED", "CI_JOB_TOKEN", "LD_PRELOAD"):
        monkeypatch.setenv(name, "")
    own, remote = (EngineSite([], each).environment(request).keys() for each in (False, True))
    assert own & {"NAMED", "CI_JOB_TOKEN", "LD_PRELOAD", "PATH"} == {"NAMED", "CI_JOB_TOKEN"}
    assert remote & {"NAMED", "CI_JOB_TOKEN"} == {"NAMED"}


def test_only_the_logins_of_named_registries_are_sent(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    login = {"auth": base64.b64encode(b"me:word").decode()}
    auths = {"named.invalid": login, "other.invalid": login}
    (tmp_path / "config.json").write_text(json.dumps({"auths": auths}))
    monkeypatch.setenv("DOCKER_CONFIG", str(tmp_path))
    config = RegistryLogins().config_for(["image: named.invalid/web"])
    assert config["auths"] == {"named.invalid": login}

    newer = {"auth": base64.b64encode(b"job:word").decode()}
    named = {"named.invalid": newer, "new.invalid": newer}
    variable = json.dumps({"auths": {**named, "other.invalid": newer}})
    for value, expected in ((variable, named), ("[", config["auths"])):
        monkeypatch.setenv("DOCKER_AUTH_CONFIG", value)
        assert RegistryLogins().config_for(named)["auths"] == expected


def test_both_forms_of_an_error_in_a_stream_are_read() -> None:
    messages = ({"error": "a"}, {"errorDetail": {"message": "b"}}, {"stream": "c"})
    assert list(map(stream_error, messages)) == ["a", "b", None]


@pytest.mark.parametrize(
    ("path", "expected"),
    [(r"c:\Users\me\shop", "C/Users/me/shop"), (r"\\wsl$\Ubuntu\shop", "WSL$/UBUNTU/shop")],
)
def test_a_drive_of_windows_becomes_a_folder(path: str, expected: str) -> None:
    assert str(in_runner(PureWindowsPath(path))) == f"/planc-run/host/{expected}"


def test_the_engine_gets_its_own_paths(tmp_path: Path) -> None:
    work = tmp_path / "work"
    write_files(tmp_path, {"work/a": "", "package/b": "text"})
    volume = {"DriverConfig": {"Options": {"o": f"lowerdir={work}/a,upperdir={work}/b"}}}
    sources = (work / "a", "/proc", tmp_path / "package")
    mounts = [{"Type": "bind", "Source": str(each)} for each in sources]
    mounts.append({"Type": "volume", "VolumeOptions": volume})
    context = RunnerContext("name", "image", str(work), "/engine", "/engine.sock")
    settings = context.for_engine({"HostConfig": {"Mounts": mounts}})
    own, kernel, copied, overlay = settings["HostConfig"]["Mounts"]
    assert (own["Source"], kernel["Source"]) == ("/engine/a", "/proc")
    assert (work / Path(copied["Source"]).relative_to("/engine") / "b").read_text() == "text"
    options = overlay["VolumeOptions"]
    assert options["DriverConfig"]["Options"] == {"o": "lowerdir=/engine/a,upperdir=/engine/b"}
    assert settings["Labels"] == options["Labels"] == {OWNED_LABEL: "name"}


def test_a_survey_in_a_runner_can_return_only_data() -> None:
    with session_launchers.registered("docker", pytest.fail):
        assert survey_exchange.loads(pickle.dumps([SurveyedPort("web", 80)])) == [
            SurveyedPort("web", 80)
        ]
        assert survey_exchange.loads(survey_exchange.dumps([*Doubt])) == [*Doubt]
        with pytest.raises(pickle.UnpicklingError, match="is not data"):
            survey_exchange.loads(pickle.dumps(os.getcwd))


def test_the_image_has_the_packages_that_the_project_uses(tmp_path: Path) -> None:
    write_files(tmp_path, {"a.py": "import os, lxml.etree\n", "b.py": 'x = "uvicorn app:app"\n'})
    found = used_packages(named_modules([tmp_path / "a.py"], [tmp_path / "b.py"]))
    assert {"lxml", "uvicorn", "pytest-xdist"} <= set(found)
    assert "mypy" not in found
