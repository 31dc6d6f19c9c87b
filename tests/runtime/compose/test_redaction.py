"""Tests of which values are secret, and of their removal from a scenario's files."""

import base64
import html
import itertools
import json
import re
from pathlib import Path
from urllib.parse import quote, quote_plus

import pytest
from tests.support.compose_oracle import write_files

from planc_formats.compose.loader import load_stack, read_file
from planc_formats.compose.secret_values import secret_values
from planc_runtime.results.masked_files import mask_folder
from planc_runtime.results.redaction import Redactor


def test_secret_and_long_values_are_selected(tmp_path: Path) -> None:
    files = {
        "compose.yaml": """
services:
  database: {image: x, env_file: a.env, user: '$SHELL_TOKEN $SHELL_MODE $URL', secrets: [k]}
secrets: {k: {file: k.txt}}
""",
        "a.env": "DB_PASSWORD=s3cr\nGREETING=a long value\nMODE=fast\nHOST=database\nPORT=54321\n"
        "NODE_ENV=production\nTOKEN_TTL=3600\nKEY=abc\nNAMED=in-the-plan\n",
        ".env": "UNUSED_BY_COMPOSE=from-dot-env\n",
        "k.txt": "k3y!\n",
    }
    write_files(tmp_path, files)
    shell = {"SHELL_TOKEN": "t0ken", "SHELL_MODE": "not a secret", "URL": "pg://u:p4ss@h/db"}
    stack = load_stack(str(tmp_path), ["compose.yaml"], environment=shell)
    found = secret_values(stack, read_file, ['expect x == "in-the-plan"'])
    assert found == {"s3cr", "a long value", "from-dot-env", "k3y!", "t0ken", "p4ss"}


def test_files_lose_each_form_of_a_value_and_stay_valid(tmp_path: Path) -> None:
    secret = 'pa"ss/wörd+1234'
    forms = (secret, quote(secret, safe=""), base64.b64encode(secret.encode()).decode())
    event = {"kind": "partition", "at": 0.123456, "text": f"{secret} partition 123456"}
    log = " ".join((*forms, f"{secret[:10]}…", "root rooted")).encode()
    write_files(tmp_path, {"events.jsonl": json.dumps(event) + "\n", "empty": ""})
    (tmp_path / "node.log").write_bytes(b"\xff" + log)

    mask_folder(tmp_path, Redactor([secret, "partition", "123456", "root"]))

    text = " ".join("*" * length for length in (16, 9, 6))
    assert json.loads((tmp_path / "events.jsonl").read_text()) == event | {"text": text}
    redacted = (tmp_path / "node.log").read_bytes()
    assert len(redacted) == len(log) + 1
    assert redacted[1:].decode().replace("*", "").split() == ["==", "…", "rooted"]


def test_a_value_of_several_lines_is_redacted_in_a_timed_log(tmp_path: Path) -> None:
    (tmp_path / "log.txt").write_text("1.0  first-half\n1.0  second-half\n")
    mask_folder(tmp_path, Redactor(["first-half\nsecond-half"]))
    assert "half" not in (tmp_path / "log.txt").read_text()


ENCODERS = (
    str,
    quote,
    quote_plus,
    html.escape,
    lambda text: quote(text, safe="/=%"),
    lambda text: re.sub("%..", lambda found: found[0].lower(), quote(text, safe="+")),
    lambda text: "".join(f"%{byte:02x}" for byte in text.encode()),
    lambda text: json.dumps(text)[1:-1].replace("/", "\\/"),
    lambda text: json.dumps(text)[1:-1].replace("=", "\\u003D").replace("&", "\\u0026"),
    lambda text: repr(text.encode())[2:-1],
)


@pytest.mark.parametrize("secret", ["madeup+Zq81/token=", "/ö 😀&'\"<x>", "50%41\\n/x&lt;", "a/b="])
def test_any_nesting_of_encoders_is_redacted(secret: str) -> None:
    redactor = Redactor([secret])
    for first, second, third in itertools.product(ENCODERS, repeat=3):
        form = third(second(first(secret)))
        masked = "*" * len(form.encode())
        assert redactor.data(f"%2F?k%3D{form}&n=%20") == f"%2F?k%3D{masked}&n=%20", form


def test_a_value_is_found_across_windows_and_when_cut_inside_an_escape(tmp_path: Path) -> None:
    (log := tmp_path / "log").write_text("-" * (2**20 - 7) + "madeup%2bZq81/t madeup Zq81%2…")
    mask_folder(tmp_path, Redactor(["madeup+Zq81/t"]))
    assert log.read_text().lstrip("-") == f"{'*' * 15} {'*' * 11}%2…"
