"""One form of request in clients, probes and steps, and the answers that a mock records."""

import shutil
import subprocess
from pathlib import Path

import pytest

from planc.cli.main import main
from planc.source.load import from_text
from planc.syntax.parser import parse
from planc.tools.format import format_source
from support import launch

PLANS = Path(__file__).parent / "plans"
SERVICE = 'plan "x"\nservice web {\n  command "web"\n  ports http 80\n}\n'


@pytest.fixture
def check(tmp_path, monkeypatch, capsys):
    """Return a function that gives the exit status and the output of `planc check`."""
    monkeypatch.chdir(tmp_path)

    def run(text: str) -> tuple[int, str]:
        Path("case.plan").write_text(text)
        status = main(["check", "case.plan"])
        return status, " ".join("".join(capsys.readouterr()).split())

    return run


@pytest.mark.process
def test_only_the_sender_that_drops_a_refused_batch_fails(tmp_path) -> None:
    shutil.copytree(PLANS, tmp_path / "plans")
    shutil.copy(PLANS / "requests.plan.txt", tmp_path / "plans/requests.plan")

    done = launch.planc("run", "--on", "sim", "-n", "1", cwd=tmp_path)

    assert "1 failed, 8 passed" in done.stdout, done.stdout + done.stderr
    assert "test_every_insert_reaches_the_webhook[yes]" in done.stdout


def test_the_formatter_keeps_continued_lines() -> None:
    text = (PLANS / "requests.plan.txt").read_text().replace("\n      ", "\n   ")

    before, after = (parse(from_text(each)) for each in (text, format_source(text)))

    assert before[1] == after[1] == []
    assert before[0].declarations == after[0].declarations


@pytest.mark.parametrize(
    ("lines", "message"),
    [
        ('client c over redis {\n  a() command ["A"]\n    timeout 1s\n}', "does not apply"),
        ('client c over python "m:C" {\n  a()\n    timeout 1s\n}', "does not apply"),
        ('client c over python "m:C" {\n  a()\n  fails when true\n}', "has no response"),
        ('client c {\n  a(text) GET "/{text}"\n  fails when text == "no"\n}', "`text`"),
        ('client c over sql {\n  a() query "select 1"\n}', "names no driver"),
        ('scenario "a" {\n  http GET "http://a/" on web\n}', "`on` needs a path"),
        ('scenario "a" {\n  expect python "m:f"() times out\n}', "cannot interrupt"),
        (
            'service api {\n  command "api"\n  ports http 80\n}\nscenario "a" {\n  http GET "/"\n}',
            "could go to `web` or `api`",
        ),
    ],
)
def test_a_request_without_one_meaning_is_refused(check, lines: str, message: str) -> None:
    status, output = check(f"{SERVICE}{lines}\n")

    assert status == 1
    assert message in output


@pytest.mark.parametrize("library", ["postgres", "mariadb"])
def test_an_sql_client_takes_its_connection_from_its_library(check, library: str) -> None:
    status, output = check(
        f'plan "x"\nuse "planc/{library}" as db\ncluster store {{\n  nodes 1 of db.{library}\n}}\n'
        'client notes over sql {\n  titles() query "select title from notes"\n}\n'
        'scenario "a" {\n  expect call notes.titles() has value == []\n}\n'
    )

    assert status == 0, output


@pytest.mark.process
def test_an_excuse_for_a_whole_client_is_weaker(tmp_path) -> None:
    plan = tmp_path / "case.plan"
    rest = '}\nscenario "a" {\n  expect call api.put(1)\n}\n'
    start = SERVICE + 'client api {\n  put(v) PUT "/" json v\n'
    plan.write_text(start + rest)
    for command in ("init -q", "add .", "-c user.name=a -c user.email=a@b commit -qm a"):
        subprocess.run(["git", *command.split()], cwd=tmp_path, check=True)
    plan.write_text(start + "  unknown when json.slow\n" + rest)

    output = launch.planc("diff", "case.plan", "--against", "HEAD", cwd=tmp_path).stdout

    assert "1 weaker" in output
    assert "unknown when json.slow" in " ".join(output.split())
