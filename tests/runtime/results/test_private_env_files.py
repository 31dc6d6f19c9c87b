"""The value that any loader takes from a private dotenv file is masked, in any encoding."""

import io
import os
import random

import pytest
from dotenv import dotenv_values

from planc_runtime.engine.startup.private_env_files import private_values
from planc_runtime.errors import CannotRun
from planc_runtime.results.redaction import Redactor

ENCODINGS = ("utf-8", "utf-8-sig", "cp1252", "utf-16", "utf-16-le", "utf-16-be", "utf-32")
READINGS = {
    "DB_PASS: q7Lw2x": "q7Lw2x",
    "DB_PASS=`q7L#w2x`": "q7L#w2x",
    'DB_PASS="q7L"w2x"': 'q7L"w2x',
    "DB_PASS=q7Lw2x#old": "q7Lw2x",
    "DB_PASS=q7L #w2x": "q7L #w2x",
    'A="open\nDB_PASS=q7Lw2x\nB="closed"': "q7Lw2x",
    'DB_PASS="q7L\\tw2x" # comment': "q7L\\tw2x",
    "DB_PASS=`first\nq7Lw2x`": "q7Lw2x",
    "DB_PASS=q7L$$w2x": "q7L$w2x",
    "DB_PASS=q7Lw2x$unset": "q7Lw2x",
    "DB_PASS=${UNSET:-q7Lw2x}": "q7Lw2x",
    "DB_PASS=${OF_THE_NODE}q7Lw2xVn": "q7Lw2xVn",
    "A=q7L\nDB_PASS=${A}w2x": "q7Lw2x",
    "DB_PASS='q7L'\\''w2x'": "q7L'w2x",
    "export A=1 DB_PASS=q7L\\ w2x; B=2": "q7L w2x",
    "DB_PASS=$'q7L\\t\\x77\\062\\'x'": "q7L\tw2'x",
    'DB_PASS=$"q7Lw2x"': "q7Lw2x",
    'DB_PASS="q7L$unset"w2x': "q7Lw2x",
    "DB_PASS='q7L\\'w #2x' # comment": "q7L'w #2x",
    "DB_PASS=${OF_THE_NODE:+q7Lw2x}": "q7Lw2x",
    ': "${DB_PASS:=q7Lw2x}"': "q7Lw2x",
    "DB_PASS=${B}w2x\nB=q7L": "q7Lw2x",
    "DB_PASS=q7Löw2x": "q7Löw2x",
}


def redactor(root, content):
    (root / ".env").write_bytes(content)
    return Redactor(private_values(root, root, searches_below=False))


@pytest.mark.parametrize(("line", "value"), READINGS.items())
def test_each_reading_is_masked_in_each_encoding(tmp_path, line, value):
    for encoding in ENCODINGS:
        for text in (line, f"# Zugang für den Versand\r\n{line}\r\n"):
            assert set(redactor(tmp_path, text.encode(encoding)).data(value)) == {"*"}, encoding


@pytest.mark.parametrize("name", [".dev.vars", ".dev.vars.staging"])
def test_the_file_of_wrangler_is_read(tmp_path, name):
    (tmp_path / name).write_text("DB_PASS=q7Lw2x")
    assert "q7Lw2x" in private_values(tmp_path, tmp_path, searches_below=False)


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


@pytest.mark.parametrize("logged", [b"q7L\xf6w2x", "q7L\ufffdw2x".encode()])
def test_a_letter_that_the_service_cannot_decode_is_masked(tmp_path, logged):
    (tmp_path / "log").write_bytes(logged)
    redactor(tmp_path, b"DB_PASS=q7L\xf6w2x").file(tmp_path / "log")
    assert (tmp_path / "log").read_bytes() == b"*" * len(logged)


@pytest.mark.parametrize(
    "value",
    ["Café München", "Книжный магазин", "オンラインの書店です", "किताबों की दुकान", "localhost"],
)
@pytest.mark.parametrize("line", ["TITLE={}", 'TITLE="{}" # shown', "APP_NAME='{}'"])
def test_plain_words_stay_readable(tmp_path, line, value):
    for encoding in ("utf-8", "utf-16"):
        found = redactor(tmp_path, line.format(value).encode(encoding))
        assert found.data(f'"{value}"') == f'"{value}"'


def test_a_file_that_is_too_large_stops_the_scenario(tmp_path):
    with pytest.raises(CannotRun, match=r"`\.env` is larger than 1 MiB"):
        redactor(tmp_path, b"#" * 2**21)


@pytest.mark.skipif(not hasattr(os, "mkfifo"), reason="the system has no named pipes")
def test_a_pipe_stops_the_scenario(tmp_path):
    os.mkfifo(tmp_path / ".env.local")
    with pytest.raises(CannotRun, match=r"`\.env\.local` is a pipe"):
        redactor(tmp_path, b"")


def test_a_folder_and_an_encrypted_file_are_no_obstacle(tmp_path):
    (tmp_path / "python.env").mkdir()
    assert redactor(tmp_path, random.Random(0).randbytes(2000)).data("it runs") == "it runs"
