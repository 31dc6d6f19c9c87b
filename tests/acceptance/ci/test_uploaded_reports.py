"""Every path of a report can be uploaded, and the upload keeps what a merge and `gaps` need."""

import json
import os
import re
import shutil
import socket
import stat
from pathlib import Path

import pytest

from planc.cli.main import main
from planc_runtime.results.sealing import CHANGES, make_portable

pytestmark = pytest.mark.only_on("Linux")

REJECTED = '":<>|*?\r\n'
"""The characters of `invalidArtifactFilePathCharacters` in @actions/artifact."""
APP = """import asyncio
from pathlib import Path

async def main(node):
    Path(node.data, "12:00.json").write_text("kept")
    print("up\\0\\x1b", flush=True)
    await asyncio.sleep(3600)
"""
PLAN = """plan "A"
service app { python "app:main" }
cluster apps { nodes 1 of app }
scenario "it fails" {
  wait 1s
  expect log(n1) == "other"
}
"""


def obstacles(folder: Path) -> list[Path]:
    def is_fine(path: Path) -> bool:
        name = str(path.relative_to(folder))
        is_named_well = not {*name} & {*REJECTED, "\\"} and name.isprintable()
        is_inside = path.exists() and path.resolve().is_relative_to(folder.resolve())
        is_plain = is_inside and (path.is_file() or path.is_dir())
        return is_named_well and is_plain and bool(path.stat().st_mode & stat.S_IRUSR)

    return [each for each in folder.rglob("*") if not is_fine(each)]


def test_any_entry_becomes_uploadable_and_is_recorded(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (data := tmp_path / "scenario/data").mkdir(parents=True)
    monkeypatch.chdir(data)
    names = [*(f"a{each}b" for each in f"{REJECTED}\\\udcff"), "a%3Ab", ":" * 255, "plain"]
    for number, name in enumerate(names):
        Path(name).mkdir()
        Path(name, name).write_text(str(number))
    os.mkfifo("fifo")
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind("socket")
    (outside := tmp_path / "outside").write_text("private")
    links = {"out": str(outside), "dangling": "none", "loop": "loop", "up": "..", "moved": "a:b"}
    for name, target in (links | {"inward": "plain/plain"}).items():
        Path(name).symlink_to(target)
    Path("plain/plain").chmod(0)
    Path("plain").chmod(0)

    for _ in range(2):
        make_portable(data.parent)

    assert obstacles(data.parent) == []
    assert sorted(int(each.read_text()) for each in data.glob("*/*")) == list(range(len(names)))
    assert (Path("inward").is_symlink(), outside.read_text()) == (True, "private")
    changes = [json.loads(each) for each in (data.parent / CHANGES).read_text().splitlines()]
    assert {Path(e["path"]).name: e["target"] for e in changes if "target" in e} == links
    assert {e["kind"] for e in changes if "kind" in e} == {"link", "fifo", "socket"}
    for each in reversed([each for each in changes if each["change"] == "renamed"]):
        (path := data.parent / each["path"]).rename(path.with_name(each["name"]))
    assert [Path(each, each).read_text() for each in names] == list(map(str, range(len(names))))


@pytest.mark.process
def test_a_failed_shard_survives_the_upload(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("plans/x?").mkdir(parents=True)
    for name, text in {"app.py": APP, "plans/x?/a:b.plan": PLAN, "planc.yaml": ""}.items():
        Path(name).write_text(text)
    assert main(["run", "--on", "sim", "--coverage", "--shard", "1/1", "--reports", "job"]) == 1
    assert obstacles(Path("job")) == []
    shutil.copytree("job", "download", ignore=shutil.ignore_patterns(".*"))
    shutil.rmtree("job")

    assert main(["run", "--merge", "download"]) == 1
    assert obstacles(Path("reports")) == []
    assert [each.read_text() for each in Path("reports").rglob("12%3A00.json")] == ["kept"]
    capfd.readouterr()
    assert main(["gaps"]) == 0
    assert "not measured" not in capfd.readouterr().out


@pytest.mark.process
def test_a_page_has_no_control_character(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").write_text("backend: sim\n")
    Path("plans/checks.py").write_text("def fail():\n    raise AssertionError('a\\0b\\x1b[1mc')\n")
    Path("plans/a.plan").write_text(
        'plan "A"\nscenario "it fails" {\n  python "checks:fail"()\n}\n'
    )
    assert main(["run"]) == 1
    pages = "".join(each.read_text() for each in Path("reports").rglob("*.html"))
    assert not re.search("[\0\x1b]", pages)
    assert "a&lt;U+0000&gt;b&lt;U+001B&gt;[1mc" in pages
