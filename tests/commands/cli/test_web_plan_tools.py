"""`planc check` and `planc diff` on plans with flows and streams."""

import json
from pathlib import Path

import pytest
from tests.commands.cli.test_web_plans import flow_plan

from planc.cli.main import main
from planc_host import program_lookup


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "plans").mkdir()
    (tmp_path / "planc.yaml").write_text("backend: sim\n")
    (tmp_path / "plans/jobs.py").write_text("async def main(node): ...\n")
    monkeypatch.chdir(tmp_path)
    return tmp_path / "plans"


def stream_plan(protocol="sse", method="GET", load="subscribers 2 of live.feed"):
    feed = f'feed(k) {method} "/{{k}}" returns text'
    return flow_plan(
        "run traffic",
        client='publish(k, v) POST "/{k}" json v',
        load=load,
        declarations=f"client live over {protocol} on port http {{ {feed} }}",
    )


def test_a_missing_extra_is_reported_at_its_client(
    project: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    text = stream_plan("websocket", "LISTEN")
    (project / "a.plan").write_text(text)
    find = program_lookup.find_module
    monkeypatch.setattr(
        program_lookup,
        "find_module",
        lambda name, *a: None if name == "wsproto" else find(name, *a),
    )
    assert main(["check", "--on", "sim", "--output-format", "concise"]) == 1
    output = "".join(capsys.readouterr())
    assert f"a.plan:{text[: text.index('client live')].count(chr(10)) + 1}:" in output
    assert "pip install 'planc[websocket]'" in output


@pytest.mark.parametrize(
    ("text", "old", "new"),
    [
        (stream_plan(), "subscribers 2", "subscribers 1"),
        (stream_plan(), "subscribers 2 of live.feed", ""),
        (flow_plan("run traffic"), "expect found == v", ""),
    ],
    ids=["fewer subscribers", "no subscribers", "no expect"],
)
def test_diff_finds_weaker_plans(
    text: str, old: str, new: str, project: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (project / "a.plan").write_text(text)
    (project / "b.plan").write_text(text.replace(old, new))
    main(["diff", "plans/a.plan", "plans/b.plan", "--format", "json"])
    assert "weaker" in [
        change["verdict"] for change in json.loads(capsys.readouterr().out)["changes"]
    ]


def test_the_new_keywords_remain_names(project: Path) -> None:
    words = ("cookies", "flow", "form", "multipart", "only", "subscribers", "reconnect", "delivery")
    operations = "\n".join(
        f'{w}({w}) POST "/{{{w}}}" json {w} returns {w}' for w in (*words, "resume")
    )
    lets = "\n".join(f"let {word} = 1\nexpect {word} == 1" for word in words)
    (project / "a.plan").write_text(flow_plan(lets, client=f'{operations}\nspaced() GET "/"'))
    assert main(["check"]) == 0
