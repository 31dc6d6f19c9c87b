"""The origin of a value makes it a secret, whatever its shape, and masking changes no verdict."""

import json
import os
import re
import shutil
from pathlib import Path
from random import Random

import pytest

from support import launch

pytestmark = pytest.mark.process

PLAN = """plan "Laws"
service app {
  python "echoing_service:main"
  ports  http 8000
}
client api {
  grant()    POST "/grant" returns json.access_token
  open(word) POST "/unlock" json { password: word }
  settings() GET "/settings" returns json.seen
  die()      GET "/die"
}
client kv {
  read(k)     GET "/values/{k}" returns json.value
  write(k, v) PUT "/values/{k}" json { value: v }
}
client locks {
  acquire(k) POST "/lease" returns json.token
}
scenario "s" {
BODY
}
"""
ALPHABETS = ("0123456789", "jqxz", "JQXZ", "JQXZ-", "jqxzJQXZ479_", "jqXZ79!@^~", "жщюя")
SCENARIO = "reports/p/scenarios/test_s"


def shapes(draw, count):
    """The short numbers are left to another test, because a time or a size can equal one."""
    for alphabet in draw.choices(ALPHABETS, k=count):
        length = draw.randint(18 if alphabet.isdecimal() else 5, 24)
        yield alphabet[1] + "".join(draw.choices(alphabet, k=length - 2)) + alphabet[2]


def run(folder, body, *, dotenv=(), variables=None, issued=(), forgets=False):
    root, variables = folder / "project", variables or {}
    (root / "plans").mkdir(parents=True)
    (root / "backend").mkdir()
    (root / "plans/p.plan").write_text(PLAN.replace("BODY", body))
    shutil.copy(Path(__file__).with_name("echoing_service.py"), root / "plans")
    lines = (f"DB_PASSWORD_{number}='{each}'\n" for number, each in enumerate(dotenv))
    (root / "backend/.env").write_text("".join(lines))
    values = {"issued": issued, "settings": [*dotenv, *variables.values()], "forgets": forgets}
    (folder / "values.json").write_text(json.dumps(values))
    return launch.planc("run", "-v", cwd=root, env=os.environ | variables)


def leaks(folder, done, values):
    places = {"terminal": done.stdout + done.stderr}
    for path in (folder / "project/reports").rglob("*"):
        content = path.read_bytes().decode("utf-8", "replace") if path.is_file() else ""
        places[path] = f"{path.name} {content}"
    spellings = {form for each in values for form in (str(each), json.dumps(each).strip('"'))}
    return [(each, place) for place, text in places.items() for each in spellings if each in text]


def test_no_shape_of_any_origin_is_stored(tmp_path):
    draw = Random(0)
    dotenv, inherited, sent, issued = (list(shapes(draw, 7)) for _ in range(4))
    issued.append(draw.getrandbits(62))
    steps = ["call api.settings()", *["call api.grant()"] * len(issued)]
    # The plan does not spell these out.
    steps += (f'call api.open("{each[:2]}" + "{each[2:]}")' for each in sent)
    steps.append("expect call api.settings() has value == []")
    variables = {f"API_TOKEN_{number}": each for number, each in enumerate(inherited)}

    done = run(tmp_path, "\n".join(steps), dotenv=dotenv, variables=variables, issued=issued)

    assert done.returncode == 1, done.stdout + done.stderr
    assert leaks(tmp_path, done, [*dotenv, *inherited, *sent, *issued]) == []
    assert len(list((tmp_path / "project" / SCENARIO).glob("data/n1/of_masked*"))) == 29


def test_a_short_token_is_masked_and_a_fencing_token_is_not(tmp_path):
    issued = ["4821", 7345, "x7", "open"]
    steps = ["call api.grant()"] * 4 + [f'call locks.acquire("{n}")' for n in "abcd"]
    steps.append("expect history is fenced")

    done = run(tmp_path, "\n".join(steps), issued=issued)

    assert "no write carried a token" in done.stdout, done.stdout + done.stderr
    rows = (tmp_path / "project" / SCENARIO / "history.jsonl").read_text().splitlines()
    values = [json.loads(each)["value"] for each in rows]
    assert values == [998, 999, 1000, 1001]
    log = (tmp_path / "project" / SCENARIO / "logs/n1.log").read_text()
    assert set(log.split()) == {"seen", '"****"', "****", '"**"'}


def test_a_simulation_that_dies_leaves_no_token_that_only_it_knew(tmp_path):
    issued = list(shapes(Random(0), 3))

    done = run(tmp_path, "call api.grant()\n" * 3 + "call api.die()", issued=issued)

    assert "the process of the simulation ended" in done.stdout
    assert leaks(tmp_path, done, issued) == []
    assert not (tmp_path / "project" / SCENARIO / "data").exists()


@pytest.mark.parametrize("forgets", [False, True])
def test_every_word_of_a_run_can_be_a_password(tmp_path, forgets):
    body = """call api.settings()
    run kv for 2s at 50/s
    pause n1 for 1s
    expect availability >= 10%
    expect history is linearizable"""
    first = run(tmp_path / "first", body, forgets=forgets)
    records = (tmp_path / "first/project" / SCENARIO).glob("*.json*")
    words = {word for each in records for word in re.findall(r"[\w-]+", each.read_text())}
    passwords = sorted(each for each in words if not each.isdecimal() or int(each) < 100)

    done = run(tmp_path, body, dotenv=passwords, forgets=forgets)
    again = launch.planc("recheck", SCENARIO, cwd=tmp_path / "project")

    assert len(passwords) > 200
    assert first.returncode == done.returncode == forgets, done.stdout + done.stderr
    assert again.returncode == forgets, again.stdout + again.stderr
    log = (tmp_path / "project" / SCENARIO / "logs/n1.log").read_text()
    assert [each for each in ("service", "unknown", "linearizable") if each in log] == []
