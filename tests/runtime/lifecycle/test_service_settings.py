"""Tests of `env from`, and of repeated `setup` and `build command` lines."""

import subprocess
from pathlib import Path

import pytest

from planc import pipeline
from planc.cli.main import main
from planc_formats.env_files import assignments, expanded, read_text
from planc_host.secret_variables import candidates_in_file, secrets_among
from planc_runtime.engine.startup import node_starter

from .conftest import service

on_local = pytest.mark.system
CLUSTER = "cluster c { nodes 1 of app }\n"
SETTINGS = 'export HOST=db.example.com # note\n\nURL="pg://${HOST}/$NAME"\nEMPTY= # note\n'


def app(*lines: str) -> str:
    program = ("command \"sh -c 'env && exec sleep 1000'\"", 'ready log "PATH=" within 60s')
    return "\n".join(["service app {", *program, *lines, "}", CLUSTER])


def diagnostics(*lines: str) -> list[tuple[str, str]]:
    Path("plans/p.plan").write_text('library "p"\n' + app(*lines))
    return [(each.code, each.message) for each in pipeline.check(root=".").diagnostics]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize("line_end", ["\n", "\r\n"])
def test_a_file_is_read_as_editors_save_it(tmp_path, encoding, line_end):
    (tmp_path / "e").write_bytes(SETTINGS.replace("\n", line_end).encode(encoding))
    found = expanded(assignments(read_text(tmp_path / "e")), {"HOST": "h"}, {"NAME": "shop"})
    assert found == {"HOST": "db.example.com", "URL": "pg://h/shop", "EMPTY": ""}


@pytest.mark.parametrize(
    ("written", "value"),
    [
        ("'${A}'", "${A}"),
        ("$2b$10$hash", "$2b$10$hash"),
        ("pa$$A", "pa$$A"),
        ("${B:-other}$A", "otherfile"),
        ('"two\nlines"', "two\nlines"),
    ],
)
def test_only_references_are_expanded(written, value):
    assert expanded(assignments(f"A=file\nX={written}"), {}, {"A": "shell"})["X"] == value


@pytest.mark.parametrize(
    ("content", "code", "message"),
    [
        (None, "PLC0452", "`.env` is not a file in this project"),
        (b'A=1\n\n\nB="hunter2\n', "PLC0905", "line 4 of `.env` is not of the form NAME=value"),
        (b"A=\xe9", "PLC0905", "line 1 of `.env` is not UTF-8 text"),
        (b"A=" + b"x" * 2**20, "PLC0905", "`.env` is larger than 1 MiB"),
    ],
    ids=["missing", "quote", "latin", "large"],
)
def test_a_bad_file_is_reported_without_its_values(project, content, code, message):
    if content is not None:
        Path(".env").write_bytes(content)
    assert diagnostics('env from ".env"') == [(code, message)]


def test_a_variable_can_still_be_named_from(project):
    assert diagnostics('env from = "x"') == []


@pytest.mark.parametrize(
    "line",
    [
        "UPLOAD_DIR=/tmp/tmpx8f3k2ab/uploads",
        "DATA_DIR=node_modules",
        "TEMPLATES=./src/templates",
        "JWT_PRIVATE_KEY_PATH=keys/private.pem",
        "NODE_ENV=development",
        "DB_NAME=conduit_dev",
        "UPSTREAM=api.example.com",
        "AUTH_URL=http://localhost:8080/auth/login",
        "REDIS_URL=redis://cache:6379/0",
        "DJANGO_SETTINGS_MODULE=config.settings.local",
    ],
)
def test_a_value_that_is_plainly_no_secret_stays(line):
    assert secrets_among(candidates_in_file(dict([line.split("=", 1)])), ()) == set()


@pytest.mark.parametrize(
    "line",
    [
        "DB_PASSWORD=correct.horse.battery",
        "SECRET=/var/lib",
        "SIGNING=/k3Jd9sLq0Zx7/Pw2",
        "HOOK_URL=https://hooks.example.com/T0A1B2/x9Yk3LmQ7pZr",
        "SENTRY_URL=https://abcdefabcdef@example.com/1",
        "API_URL=https://example.com/?token=letmein",
        "DATABASE_URL=host=db password=letmein",
        "DATABASE_URL=postgres://app:letmein@db/app",
        "DATABASE_URL=app:letmein@tcp(db)/app",
        "LICENCE=swordfish-tuna",
    ],
)
def test_any_other_value_is_redacted(line):
    name, value = line.split("=", 1)
    assert value in secrets_among(candidates_in_file({name: value}), ())


@on_local
@pytest.mark.only_on("Linux")
def test_the_plan_overrides_the_files_and_secrets_reach_no_output(project):
    Path("a.env").write_text("HOST=real\nURL=pg://${HOST}/x\nMODE=a\nTOKEN=s3cr3t-Value\n")
    Path("made").write_text("MODE=b$MODE\nDATA_DIR=/srv/uploads\n")
    lines = 'env HOST = "{node.name}"', 'env from "a.env"', 'build command "cp made b.env"'
    text = app(*lines) + 'extend c { env from "b.env" }\n'
    body = 'expect log(n1) contains "URL=pg://n1/x"; expect log(n1) contains "MODE=ba"'
    assert (
        project.run(text, f'{body}; expect log(n1) contains "TOKEN=s3"', "local").verdict
        == "passed"
    )
    files = [e for name in ("generated", "reports") for e in Path(name).rglob("*") if e.is_file()]
    written = b"".join(each.read_bytes() for each in files)
    assert b"s3cr3t" not in written
    assert b"DATA_DIR=/srv/uploads" in written


@on_local
@pytest.mark.only_on("Linux")
def test_commands_run_in_order_and_setup_can_reach_its_dependency(project):
    Path(".env").write_text("DB_HOST=db.test\n")
    Path("migrate.py").write_text(
        "import os, socket\nsocket.create_connection((os.environ['DB_HOST'], 7000))\n"
    )
    text = service("db") + 'cluster store { nodes 1 of db as db\n alias "db.test" }\n'
    text += app(
        *(f"build command \"sh -c 'echo {word} >> steps'\"" for word in "aba"),
        'env from ".env"',
        'setup "cp {project}/steps steps"',
        'setup "python3 {project}/migrate.py"',
        "setup \"sh -c 'echo c >> steps'\"",
    ).replace("of app }", "of app\n depends on store }")
    summary = project.run(text, r'expect file(c.n1, "steps") == "a\nb\na\nc\n"', "local")
    assert summary.verdict == "passed", summary.because


@on_local
@pytest.mark.only_on("Linux")
@pytest.mark.parametrize("word", ["setup", "build command"])
def test_the_command_that_fails_is_named_and_is_the_last(project, word):
    commands = "true", "ls nowhere", "touch {project}/reached"
    text = app(*(f'{word} "{each}"' for each in commands))
    summary = project.run(text, "expect n1.running", "local")
    assert summary.verdict == "error"
    assert "`ls nowhere`" in summary.because
    assert not Path("reached").exists()


@on_local
@pytest.mark.only_on("Linux")
def test_a_setup_that_never_ends_is_an_error(project, monkeypatch):
    monkeypatch.setattr(node_starter, "SETUP_TIMEOUT", 0.2)
    text = app('setup "ls nowhere"') + 'extend c { setup "true"\n setup "sleep 1000" }\n'
    assert "did not end within 0.2 s" in project.run(text, "expect n1.running", "local").because


@pytest.mark.process
def test_a_diff_names_the_changed_line_and_file_but_no_value(project, capsys):
    def write(seed: str) -> None:
        text = app('setup "migrate"', f'setup "{seed}"', 'env from ".env"')
        Path("plans/p.plan").write_text(f'plan "p"\n{text}scenario "s" {{ expect n1.running }}\n')
        Path(".env").write_text(f"TOKEN=s3cr3t-{seed}\n")

    write("seed")
    identity = "-c user.name=planc -c user.email=planc@example.com"
    for command in ("init -q", "add .", f"{identity} commit -qm first"):
        subprocess.run(["git", *command.split()], check=True)
    write("other")
    main(["diff", "--against", "HEAD"])
    output = capsys.readouterr().out
    assert '"seed" -> "other"' in output
    assert "the env file .env" in output
    assert "s3cr3t" not in output
