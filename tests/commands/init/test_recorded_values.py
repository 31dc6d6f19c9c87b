"""A recorded value stays out of the project unless the plan needs it, and a secret always does."""

import json
import os
import random
import re
import shutil
import stat
from datetime import date
from pathlib import Path

import pytest
from tests.commands.init import guarded_notes
from tests.commands.init.guarded_notes import GuardedNotes
from tests.commands.init.marked_requests import (
    IN_BODY,
    IN_HEAD,
    POSITIONS,
    TITLE,
    marked,
    request,
    shows,
)
from tests.commands.init.recorded_shop import Shop
from tests.commands.init.test_init_command import planc, require_sandbox
from tests.commands.init.test_learning import (
    CARDS,
    ENTRY_POINT,
    OWN_PASSWORD,
    Person,
    basic,
    cards,
    learned,
    load_of,
    sender,
)
lazy from tests.commands.init.test_recorded_plans import InProcess

from planc.cli.init.secret_notices import keep_secrets
from planc.init.binding.acknowledgements import Acknowledgement
from planc.init.binding.credentials import Credentials
from planc.init.binding.made_up_values import MadeUpValues
from planc.init.learning import learner, write_trials
from planc.init.load_requests import recorded_requests
from planc.init.printing.plan_summary import summary_lines
from planc.init.printing.stack_plan import StackPlan
from planc.init.project_files import StackProject, project_settings
from planc.init.recorded_plan.replays import replay_recording
from planc.init.recording.exchanges import Exchange, Recording
from planc.init.service.library_secrets import without_secrets
from planc.syntax.printer import literal
from planc_host.kept_secrets import export_kept_secrets, kept_secrets, secrets_file
from planc_host.output_folders import BUILD_OUTPUTS, BUILD_RECORDS
from support.outputs import texts_below

SEED = 70
Marks = dict[str, dict[str, str]]
"""The marked value of each position, by route."""


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(write_trials, "job_window", lambda **_: 0)
    monkeypatch.setattr(learner, "_BURST", 10)
    Path("compose.yaml").write_text("services: {web: {image: x}}\n")


def keys_of(marks: Marks) -> dict[str, list[str]]:
    return {route: list(some.values()) for route, some in marks.items()}


def recorded(marks: Marks) -> list[Exchange]:
    send, session, exchanges = sender(GuardedNotes(keys_of(marks))), "", []
    for route, some in marks.items():
        method, path = ("GET", "/note/1") if route == "note" else ("POST", f"/{route}")
        answer = send(ENTRY_POINT, sent := request(method, path, some, session))
        assert answer.status < 300
        exchanges.append(Exchange(ENTRY_POINT, sent, answer))
        session = json.loads(answer.text).get("token", session)
    return exchanges


def printed(plan: StackPlan) -> str:
    return "\n".join([*map(str, plan.trial_lines('use "compose.yaml"')), *summary_lines(plan)])


@pytest.mark.parametrize("position", POSITIONS)
@pytest.mark.parametrize("denial", [401, 404, 200, None])
@pytest.mark.sampled(21)
def test_a_marked_value_is_in_no_plan_and_no_lockout_costs_a_check(
    position: str, denial: int | None
) -> None:
    """Without a denial, the server does not need the value."""
    # No client sends a cookie with its reads alone.
    is_in_reads = position in IN_HEAD and position != "cookie"
    routes = ["entrar", "notes", "note"] if is_in_reads else ["entrar", "notes"]
    for route in routes:
        mark = marked(position, random.Random(f"{SEED} {position} {denial} {route}"))
        marks: Marks = {"entrar": {}, "notes": {}, "note": {}} | {route: {position: mark}}
        keys = keys_of(marks) if denial else {each: [] for each in marks}

        plan = learned(recorded(marks), GuardedNotes(keys, denial, limit=3))

        text = printed(plan)
        assert len(plan.facts.writes) == 1, f"{route}: {text}"
        assert not shows(text, mark), f"{route}: {text}"
        assert not shows(text, TITLE), f"{route}: {text}"
        is_secret = bool(denial) or position.startswith("basic")
        assert shows(str(plan.draft.variables), mark) == is_secret, f"{route}: {text}"


def har_entry(exchange: Exchange) -> dict[str, object]:
    sent, answer = exchange.request, exchange.answer
    body = {"mimeType": dict(sent.headers).get("content-type", ""), "text": sent.body.decode()}
    return {
        "startedDateTime": "2026-01-01T00:00:00Z",
        "request": {
            "method": sent.method,
            "url": f"http://localhost:4712{sent.target}",
            "headers": [{"name": name, "value": value} for name, value in sent.headers],
            "postData": body,
        },
        "response": {
            "status": answer.status,
            "headers": [{"name": name, "value": value} for name, value in answer.headers],
            "content": {"mimeType": "application/json", "text": answer.text},
        },
    }


@pytest.mark.system
def test_a_marked_secret_at_every_position_is_in_no_file_of_the_project(tmp_path: Path) -> None:
    (root := tmp_path / "project").mkdir()
    require_sandbox(root)
    shutil.copy(guarded_notes.__file__, root)
    choices, routes = random.Random(SEED), {"entrar": IN_HEAD, **IN_BODY, "note": IN_HEAD[:3]}
    marks = {route: {e: marked(e, choices) for e in some} for route, some in routes.items()}
    # The server stores this one with each title, and a query would spell out a cell without digits.
    owner = marks["entrar"]["header"] = re.sub(r"\d", "", marks["entrar"]["header"])
    Path("keys.json").write_text(json.dumps(keys_of(marks)))
    entries = [har_entry(each) for each in recorded(marks)]
    Path("use.har").write_text(json.dumps({"log": {"entries": entries}}))

    def leaks() -> list[tuple[Path, str]]:
        texts = texts_below(root)
        values = [TITLE, *(each for some in marks.values() for each in some.values())]
        return [(path, e) for path, text in texts.items() for e in values if shows(text, e)]

    status, output = planc(
        root,
        *("init", "--har", "../use.har", "--command", f"python3 guarded_notes.py {owner}"),
        *("--build", f"echo {owner}", "--setup", f"echo '{owner}' > seeded"),
        *("--env", f"OWNER={owner}", "--env", f"KEYS={tmp_path}/keys.json"),
    )
    assert (status, output.count(") changes notes")) == (0, len(IN_BODY)), output
    assert leaks() == []
    assert str(secrets_file(root)) in output
    assert stat.S_IMODE(secrets_file(root).stat().st_mode) == 0o600

    plan, allowance = root / "plans/service.plan", 'allow idle-faults "it has one worker"'
    plan.write_text(plan.read_text().replace("explore together", f"{allowance}\nexplore together"))
    status, output = planc(root, "run")
    assert status == 0, output
    assert leaks() == []


def test_a_word_in_a_path_is_a_secret_if_it_is_the_only_key() -> None:
    marks = {"notes": {"path": "open-sesame"}, "note": {}}

    plan = learned(recorded(marks), GuardedNotes(keys_of(marks)))

    assert list(plan.draft.variables.values()) == ["open-sesame"]
    assert "sesame" not in printed(plan)


def test_a_redirect_is_expected_only_up_to_a_secret() -> None:
    basic(person := Person())
    write = learned(person.exchanges).facts.writes[0]
    write.acknowledgement = Acknowledgement(303, "/users/ada/notes", is_whole_location=True)

    write.withhold(lambda text: "ada" in text)

    assert write.acknowledgement == Acknowledgement(303, "/users/")


def test_personal_values_keep_their_shape() -> None:
    like = MadeUpValues().like
    card = like("5425 2334 3010 9903")
    digits = [int(each) for each in card.replace(" ", "")]

    assert re.fullmatch(r"54\d\d (?!2334)\d{4} \d{4} \d{4}", card)
    assert (sum(digits[1::2]) + sum(2 * e - 9 * (e > 4) for e in digits[::2])) % 10 == 0
    assert (like("1987-06-23"), like("23.06.1987")) == ("1985-01-01", "01.01.1985")
    assert date.fromisoformat(like("2091-02-03")) > date(2091, 2, 3)
    assert re.fullmatch(r"(?!ada)[a-z]{3}@example\.com", like("ada@byron.org"))
    assert like("Ada Byron").lower().replace(" ", "-") == like("ada-byron")
    assert like("Bob") != like("Ada")
    assert (like(1e300), like(1e-7)) == (1e300, 1e-7)


@pytest.mark.parametrize("name", ["lovelace", "boards"])
def test_a_sign_up_keeps_only_its_invitation_even_if_a_route_has_its_name(name: str) -> None:
    class ByInvitation(Shop):
        def api(self, method, path, headers, body):
            is_uninvited = path == "users" and body["einladung"] != "walnut"
            return (403, {}) if is_uninvited else super().api(method, path, headers, body)

    person, login = Person(), {"name": name, "password": OWN_PASSWORD}
    more = {"einladung": "walnut", "born": "1987-06-23", "again": OWN_PASSWORD}
    person.api("POST", "users", login | more)
    token = person.api("POST", "sessions", login)["data"]["token"]
    person.headers["authorization"] = f"Bearer {token}"
    person.api("POST", "1/boards", {"title": "Plans", "card": "5425233430109903", "at": 52.51637})
    person.api("GET", "1/boards/1")

    stack = InProcess(ByInvitation())
    replayed = replay_recording(Recording(person.exchanges), stack, stack.save(), {}, print)
    plan = load_of(recorded_requests(replayed), sender(ByInvitation()))

    assert [each.step.label for each in plan.facts.writes] == ["POST /api/1/boards"]
    assert plan.draft.variables == {"RECORDED_EINLADUNG": "walnut"}
    assert not re.search(f'"{name}"|walnut|1987|30109903|51637', printed(plan))


def test_a_token_that_comes_with_its_scheme_is_taken_from_the_login(monkeypatch) -> None:
    plain = Shop.api

    def api(self, method, path, headers, body):
        status, answer = plain(self, method, path, headers, body)
        if path == "sessions" and status == 200:
            return status, {"data": f"Bearer {answer['data']['token']}"}
        return status, answer

    monkeypatch.setattr(Shop, "api", api)
    person, login = Person(), {"name": "tester", "password": OWN_PASSWORD}
    person.api("POST", "users", login | {"again": OWN_PASSWORD})
    person.headers["authorization"] = person.api("POST", "sessions", login)["data"]
    cards(person)

    plan = learned(person.exchanges)

    assert [each.step.label for each in plan.facts.writes] == CARDS
    assert plan.draft.variables == {}


@pytest.mark.parametrize(
    ("line", "hidden", "value"),
    [
        ("seed '-pWal nut$7' x", "seed -p{env.KEY} x", "Wal nut$7"),
        (r"sh -c 'seed Wal\ nut\$7'", "sh -c 'seed {env.KEY_2}'", r"Wal\ nut\$7"),
        ("seed db://a:Wal%20nut%247@b", "seed db://a:{env.KEY_2}@b", "Wal%20nut%247"),
        ("django-admin admin.py admin", "django-admin admin.py {env.WHO}", "admin"),
    ],
)
def test_a_secret_leaves_a_command(line: str, hidden: str, value: str) -> None:
    library = f'library "Start"\nservice web {{\n  setup once {literal(line)}\n}}\n'

    text, variables = without_secrets(library, {"KEY": "Wal nut$7", "WHO": "admin"})

    assert (text.splitlines()[2], list(variables.values())) == (f'  setup once "{hidden}"', [value])


def test_another_recording_does_not_change_what_a_variable_means() -> None:
    credentials = Credentials({"RECORDED_CLAVE": "first"})

    assert credentials.observed("clave", "second").variable == "RECORDED_CLAVE_2"
    assert credentials.observed("wort", "first").variable == "RECORDED_CLAVE"


def keep(root: Path) -> None:
    basic(person := Person())
    config, _ = project_settings(root, "docker")
    plan = learned(person.exchanges)
    project = StackProject(config, "plans/stack.plan", plan)
    keep_secrets(root, project, "", plan.draft.variables, plan.facts.learned_load.bound.steps)


def test_kept_secrets_yield_to_the_environment_and_stay_with_their_project(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    keep(tmp_path)
    monkeypatch.setenv("APP_PASSWORD", "mine")

    export_kept_secrets(tmp_path)
    assert (os.environ["RECORDED_USER"], os.environ["APP_PASSWORD"]) == ("admin", "mine")
    export_kept_secrets(tmp_path / "other")
    assert "RECORDED_USER" not in os.environ


def test_the_logs_of_builds_are_masked_but_not_their_outputs(tmp_path: Path) -> None:
    files = [tmp_path / each / "text" for each in (BUILD_RECORDS, BUILD_OUTPUTS)]
    for each in files:
        each.parent.mkdir(parents=True)
        each.write_text("admin")

    keep(tmp_path)

    assert [each.read_text() for each in files] == ["*****", "admin"]


def test_no_secret_is_kept_inside_the_project(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))

    keep(tmp_path)

    assert kept_secrets(tmp_path) == {}
    assert "export APP_PASSWORD=" in capsys.readouterr().out
