"""`planc init --nodes` writes a plan that compiles only after its marked lines are filled in."""

from pathlib import Path

import pytest

from planc.cli.main import main

PLAN = Path("plans/cluster.plan")
COMMAND = "bin/kv --raft :{port.raft} --http {node.ip}:{port.http}"


@pytest.fixture(autouse=True)
def in_a_project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("kv.py").touch()
    Path("kv.db").touch()


def test_each_marked_line_is_an_error_until_it_is_filled_in(
    capsys: pytest.CaptureFixture[str],
) -> None:
    assert main(["init", "--command", COMMAND, "--nodes", "5"]) == 0
    assert "nodes 5 of server" in PLAN.read_text()
    assert main(["run"]) != 0
    assert "".join(capsys.readouterr()).count("this line is not filled in") == 6

    filled = PLAN.read_text().replace("{TODO}", "kv").replace("when TODO", "when status.leads", 1)
    filled = filled.replace("when TODO", "when code == 404")
    PLAN.write_text(filled.replace("# args", "args").replace("# start", "start"))
    assert main(["compile"]) == 0


@pytest.mark.parametrize(
    ("command", "written"),
    [
        ("./kv {port.a}", '"{project}/kv {port.a}"'),
        ("python3 kv.py kv.db {port.a}", '"python3 {project}/kv.py kv.db {port.a}"'),
        ('kv {peers "{ip}:{port.a}" join ";"}', '"kv {peers "{ip}:{port.a}" join ";"}"'),
        ("""kv '{"p": {port.a} }'""", r'''"kv '{{\"p\": {port.a} }}'"'''),
        ("kv ${HOME} {port.a}", r'''"sh -c 'kv ${{HOME}} {port.a} \"$@\"' sh"'''),
        ("kv {port.a} {port.b}", "over http on port TODO"),
    ],
)
def test_the_command_keeps_its_meaning(command: str, written: str) -> None:
    assert main(["init", "--command", command, "--nodes", "3"]) == 0
    assert written in PLAN.read_text()


def test_a_port_that_nothing_names_is_left_to_fill_in(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["init", "--command", "kv -c /etc/kv.conf", "--nodes", "3"]) == 0
    assert main(["check"]) != 0
    assert "tcp on TODO" in "".join(capsys.readouterr())

    text = PLAN.read_text().replace("when TODO", "when false").replace("TODO", "http")
    PLAN.write_text(text.replace("{http}", "kv"))
    assert main(["compile"]) == 0


@pytest.mark.parametrize("argument", ["conf/kv.conf", "--config=./conf/kv.conf", "'conf/kv.conf'"])
def test_each_node_gets_the_configuration_with_its_ports(argument: str) -> None:
    Path("conf").mkdir()
    Path("conf/kv.conf").touch()
    command = f"python3 kv.py {argument} {{port.raft}}"
    assert main(["init", "--command", command, "--nodes", "3", "--port", "redis=8000"]) == 0

    text = PLAN.read_text()
    assert "raft 8001, redis 8000" in text
    assert "client kv over redis on port redis" in text
    assert text.count(" from ") == 1
    PLAN.write_text(text.replace("when TODO", "when false").replace("[TODO]", '["ROLE"]'))
    assert main(["compile"]) == 0


@pytest.mark.parametrize(
    "options",
    [
        ["--nodes", "3"],
        ["--nodes", "2", "--command", COMMAND],
        ["--nodes", "3", "--command", "kv", "--port", "80"],
        ["--nodes", "3", "--command", "kv", "--port", "http=65536"],
        ["--nodes", "3", "--command", "kv", "--port", "http=80", "--port", "raft=80"],
        ["--command", "kv", "--port", "http=80"],
        ["--nodes", "3", "--command", "kv {port.a +}"],
        ["--nodes", "3", "--command", COMMAND, "--with", "rediss"],
    ],
)
def test_bad_options_write_nothing(options: list[str], capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["init", *options]) == 2
    assert "help:" in capsys.readouterr().err
    assert not PLAN.parent.exists()
