"""Whatever a loader reads from a private file is masked, and no content stops a scenario."""

import io
import os
import random
import subprocess
from pathlib import Path
from unittest.mock import Mock

import pytest
from dotenv import dotenv_values

from planc_runtime.engine.secrets.env_file_search import env_files
from planc_runtime.engine.secrets.private_env_files import private_values
from planc_runtime.errors import CannotRun
from planc_runtime.results.redaction import Redactor

ENCODINGS = ("utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32")
READINGS = {
    "export DB_PASS = q7Lw2x # comment": "q7Lw2x",
    'DB_PASS="q7L\\tw2x" # comment': "q7L\tw2x",
    'DB_PASS="first\nq7Lw2x"': "q7Lw2x",
    "DB_PASS=${UNSET:-q7Lw2x}": "q7Lw2x",
    "A=q7L\nDB_PASS=${A}w2x": "q7Lw2x",
    "A=q7L\nDB_PASS='${A}w2x'": "q7Lw2x",
    "DB_PASS='q7L${A}w2x'": "q7L${A}w2x",
    "DB_PASS='q7L\\'w #2x' # comment": "q7L'w #2x",
    "DB_PASS=q7Lw2x\nDB_PASS=other": "q7Lw2x",
    "DB_PASS=q7Löw2x": "q7Löw2x",
    "set -a\n[mail settings]\nINHERITED\nDB_PASS=q7Lw2x": "q7Lw2x",
}
READINGS_OF_OTHER_LOADERS = {
    "DB_PASS=`q7Lw2x`": "q7Lw2x",
    "DB_PASS=`correcthorse`": "correcthorse",
    "DB_PASS=q7Lw#2xVn": "q7Lw",
    "DB_PASS=hunter2#!": "hunter2",
    "DB_PASS=q7Lw2x$UNSET": "q7Lw2x",
    "DB_PASS=$'q7Lw2x'": "q7Lw2x",
    "DB_PASS=$'q7Lw\\x092xVn'": "q7Lw\t2xVn",
    "BILLING=`q7Lw2xVn4Rt8Zk`": "q7Lw2xVn4Rt8Zk",
}
"""What Node's dotenv or a shell makes of a line, where python-dotenv reads something else."""
MALFORMED = {
    b"A=1\nDB_PASS=`first\nq7Lw2x`": "q7Lw2x",
    b"DB_PASS=`a #q7Lw2x`": "a #q7Lw2x",
    b"DB_PASS=$'a #q7Lw2x'": "a #q7Lw2x",
    b"A=1\n\nDB_PASS: q7Lw2x": "q7Lw2x",
    b"DB_PASS:q7Lw2x": "q7Lw2x",
    b'DB_PASS="q7L"w2x"': 'q7L"w2x',
    b'A="open\nDB_PASS=q7Lw2x\nB="closed"': "q7Lw2x",
    b"A=1\r\nDB_PASS=q7L\xf6w2x": "q7L\xf6w2x",
    b"A=1\r\nDB_PASS=q7L\x80w2x": "q7L\u20acw2x",
    b"A=1\n" + "DB_PASS=q7Lw2x".encode("utf-16-le"): "q7Lw2x",
    b"A=aaaaaaaa\n" + b"A='${A}${A}${A}'\n" * 40 + b"DB_PASS=q7Lw2x": "q7Lw2x",
    b"#" * 2**21 + b"\nDB_PASS=q7Lw2x": "q7Lw2x",
    b"{% for a in b %}{{ a }}={{ a }}\n{% endfor %}\nDB_PASS=q7Lw2x": "q7Lw2x",
}
"""Files that python-dotenv rejects in part, with a value that another loader may find."""


def secrets(root, **options):
    return private_values(env_files(root, root), root, **options)


def redactor(root, content):
    (root / ".env").write_bytes(content)
    return Redactor(secrets(root))


@pytest.mark.parametrize(("line", "value"), READINGS.items())
def test_each_reading_is_masked_in_each_encoding(tmp_path, line, value):
    for encoding in ENCODINGS:
        for text in (line, f"# Zugang für den Versand\r\n{line}\r\n"):
            assert set(redactor(tmp_path, text.encode(encoding)).data(value)) == {"*"}, encoding


@pytest.mark.parametrize(("line", "value"), READINGS_OF_OTHER_LOADERS.items())
def test_what_another_loader_reads_is_masked(tmp_path, line, value):
    assert set(redactor(tmp_path, line.encode()).data(value)) <= {"*", "\t"}


@pytest.mark.parametrize(
    "line", ["DB_PASS=admin#2027", "DB_PASS='n1:80#q7Lw'", 'DB_PASS="`admin"', "NOTE=a#n1:80"]
)
def test_an_ordinary_part_of_a_value_stays_readable(tmp_path, line):
    text = "2027 admin reached n1:80"
    assert redactor(tmp_path, line.encode()).data(text) == text


@pytest.mark.parametrize("name", [".dev.vars", ".dev.vars.staging"])
def test_the_file_of_wrangler_is_read(tmp_path, name):
    (tmp_path / name).write_text("DB_PASS=q7Lw2x")
    assert "q7Lw2x" in secrets(tmp_path)


def test_what_python_dotenv_reads_from_random_lines_is_masked(tmp_path):
    draw = random.Random(0)
    odd = [*"#'\"` =:$ö\n", " #", '\\"', "\\'", "\\\\", "\\n", "\\t", "${A}"]
    for _ in range(200):
        first, second = draw.choices(odd, k=2)
        quote = draw.choice(["", "'", '"'])
        text = f"A=1\nDB_PASS={quote}Zq11{first}Zq22{second}Zq33{quote}\n"
        value = dotenv_values(stream=io.StringIO(text)).get("DB_PASS") or ""
        masked = redactor(tmp_path, text.encode(draw.choice(ENCODINGS))).data(value)
        assert "Zq" not in masked, text


@pytest.mark.parametrize("content", MALFORMED, ids=range(len(MALFORMED)))
def test_a_malformed_file_is_masked_too(tmp_path, content):
    assert set(redactor(tmp_path, content).data(MALFORMED[content])) == {"*"}


def test_no_content_stops_a_scenario_or_hides_a_later_line(tmp_path):
    draw = random.Random(1)
    for _ in range(100):
        noise = bytes(draw.choices(b"\0\xff\xfe\n\n\"'`=:${}\\# aA1", k=draw.randrange(60)))
        assert redactor(tmp_path, noise + b"\nDB_PASS=q7Lw2x\n").data("q7Lw2x") == "******", noise


@pytest.mark.parametrize(
    "line",
    ["DB_PASS=postgres", "PIN=4821", "API_KEY=x7", "LICENCE=swordfish", "ACCOUNT=48211937502"],
)
def test_a_value_is_a_secret_whatever_its_shape(tmp_path, line):
    assert set(redactor(tmp_path, line.encode()).data(line.partition("=")[2])) == {"*"}


def test_a_file_counts_at_any_depth_and_a_command_searches_a_large_project_once(tmp_path):
    for number in range(600):
        (tmp_path / f"services/{number}").mkdir(parents=True)
    (deep := tmp_path / "services/599/a/b/.env").parent.mkdir(parents=True)
    (installed := tmp_path / "node_modules/a/.env").parent.mkdir(parents=True)
    deep.touch()
    installed.touch()

    assert env_files(tmp_path, tmp_path, "first") == {deep}
    (later := tmp_path / "services/.env").touch()
    assert env_files(tmp_path, tmp_path, "first") == {deep}
    assert env_files(tmp_path, tmp_path, "second") == {deep, later}


@pytest.mark.process
def test_a_committed_file_counts_only_when_it_has_been_changed(tmp_path):
    for name in ("kept", "edited"):
        (tmp_path / f"{name}.env").write_text(f"DB_PASS={name}-1\n")
    identity = ("-c", "user.name=a", "-c", "user.email=a@example.com")
    for command in (["init"], ["add", "."], [*identity, "commit", "-m", "files"]):
        subprocess.run(["git", *command], cwd=tmp_path, check=True, capture_output=True)
    (tmp_path / "edited.env").write_text("DB_PASS=edited-2\n")
    (tmp_path / "new.env").write_text("DB_PASS=new-3\n")

    assert secrets(tmp_path) == {"edited-2", "new-3"}


def test_a_file_without_permission_stops_only_a_scenario_with_containers(tmp_path, monkeypatch):
    (tmp_path / ".env").write_text("DB_PASS=q7Lw2x")
    # root can read a file of any mode.
    monkeypatch.setattr(Path, "open", Mock(side_effect=PermissionError(13, "Permission denied")))
    assert secrets(tmp_path) == set()
    with pytest.raises(CannotRun, match=r"`\.env` cannot be read: Permission denied") as caught:
        secrets(tmp_path, has_containers=True)
    assert "make the file readable" in caught.value.help


@pytest.mark.parametrize(
    ("name", "text"),
    [
        (".envrc", 'if [ "$A" = b ]; then use flake github:a/b; fi\nexport DB_PASS=q7Lw2xVn'),
        (".env.yaml", "DB_PASSWORD: q7Lw2xVn"),
        (".env.json", '{"api_key": "q7Lw2xVn"}'),
    ],
)
def test_a_file_of_another_format_is_searched(tmp_path, name, text):
    (tmp_path / name).write_text(text)
    assert redactor(tmp_path, b"").data("q7Lw2xVn") == "********"


@pytest.mark.parametrize(
    "value",
    ["Café München", "Книжный магазин", "オンラインの書店です", "किताबों की दुकान", "localhost"],
)
@pytest.mark.parametrize("line", ["TITLE={}", 'TITLE="{}" # shown', "APP_NAME='{}'"])
def test_plain_words_stay_readable(tmp_path, line, value):
    for encoding in ("utf-8", "utf-16"):
        found = redactor(tmp_path, line.format(value).encode(encoding))
        assert found.data(f'"{value}"') == f'"{value}"'


@pytest.mark.skipif(not hasattr(os, "mkfifo"), reason="the system has no named pipes")
def test_a_pipe_stops_the_scenario(tmp_path):
    os.mkfifo(tmp_path / ".env.local")
    with pytest.raises(CannotRun, match=r"`\.env\.local` is a pipe"):
        redactor(tmp_path, b"")


@pytest.mark.parametrize("name", [".env.gpg", ".env.local.swp", "studio.env"])
def test_a_folder_and_a_binary_file_are_no_obstacle(tmp_path, name):
    (tmp_path / "python.env").mkdir()
    (tmp_path / name).write_bytes(random.Random(0).randbytes(2000))
    assert redactor(tmp_path, b"").data("it runs") == "it runs"
