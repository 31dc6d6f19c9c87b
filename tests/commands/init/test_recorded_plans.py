"""A recording becomes a plan with all of its writes, and with none of its private values."""

import copy
import random
import re
from base64 import b64encode
from dataclasses import astuple
from datetime import UTC, datetime, timedelta
from pathlib import Path
from unittest.mock import MagicMock, Mock

import pytest
from tests.commands.init import member_club
from tests.commands.init.guarded_notes import GuardedNotes
from tests.commands.init.marked_requests import POSITIONS, TITLE, marked, shows
from tests.commands.init.recorded_shop import ADMIN_PASSWORD, API_KEY, Shop
from tests.commands.init.test_learning import CASES, OWN_PASSWORD, Person, bearer, sanitized, sender
from tests.commands.init.test_recorded_values import keys_of, recorded

from planc.init.binding.steps import Fixed, Slot
from planc.init.project_files import stack_project
from planc.init.recorded_plan.dates import relative_date
from planc.init.recorded_plan.plan_printer import RecordedPlan
from planc.init.recorded_plan.replayed_recording import Purpose, ReplayedRecording, ReplayedRequest
from planc.init.recorded_plan.replays import (
    _find_purposes,
    _without_idle_reads,
    replay_recording,
)
from planc.init.recorded_plan.running_stack import Stores, Touch
from planc.init.recorded_plan.slow_jobs import find_slow_jobs
from planc.init.recorded_plan_files import RecordedPlanFiles
from planc.init.recording.exchanges import Recording
from planc.init.recording.kept_recording import KeptRecording
from planc_formats.compose.loader import load_stack
from planc_runtime.plan.functions.dates import date_after

both_ways = pytest.mark.parametrize("restores", [True, False], ids=["restored", "once"])


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    (root := tmp_path / "project/plans").mkdir(parents=True)
    monkeypatch.chdir(root.parent)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    Path("compose.yaml").write_text("services: {web: {image: x, ports: ['8000']}}\n")


class InProcess:
    """The running stack of an application with a `database` of SQLite, or with a `state`."""

    def __init__(self, application):
        self.application, self.send, self.states = application, sender(application), []
        self.database = getattr(application, "database", None)

    def save(self):
        if self.database:
            run = self.database.execute
            names = [name for (name,) in run("select name from sqlite_master where type = 'table'")]
            self.states.append({name: run(f"select * from {name}").fetchall() for name in names})
        else:
            self.states.append(copy.deepcopy(self.application.state))
        return len(self.states) - 1

    def effect(self, before, after):
        old, new = self.states[before], self.states[after]
        changed = (name for name in new if old[name] != new[name] and name != "serials")
        return frozenset(Touch(name, "", "") for name in changed)

    def bookkeeping(self, before, after, shown):
        return {touch.table for touch in self.effect(before, after)} & {"views"}

    def await_effect(self, before, effect):
        return effect <= self.effect(before, self.save())

    def await_late_work(self):
        pass

    def restore(self, state):
        for name, rows in copy.deepcopy(self.states[state]).items():
            if self.database:
                self.database.execute(f"delete from {name}")
                for row in rows:
                    self.database.execute(
                        f"insert into {name} values ({','.join('?' * len(row))})", row
                    )
            else:
                self.application.state[name].clear()
                self.application.state[name].update(rows)

    def spread_ids(self, first, last):
        kinds = self.states[last].get("serials", ())
        for number, kind in enumerate(kinds, start=1):
            self.application.state["serials"][kind] = 1000 * number
        return bool(kinds)

    def stores(self, cookies=()):
        return Stores(has_tables=True)


def replayed_plan(exchanges, application=None, *, restores=True):
    """Return a plan, and its text with its summary. The plan has been compiled."""
    stack = InProcess(application or Shop())
    replayed = replay_recording(
        Recording(exchanges), stack, stack.save() if restores else None, {}, print
    )
    plan = RecordedPlan(replayed, load_stack(".", ["compose.yaml"]), [], [], {})
    text = "\n".join([*files_of(plan).texts.values(), *plan.summary()])
    print(text)
    return plan, re.sub(" +", " ", text)


def files_of(plan):
    project = stack_project(Path.cwd(), "compose.yaml")
    is_free = not Path(project.plan_path).exists()
    return RecordedPlanFiles(Path.cwd(), project, plan.text(project.use), may_take_main=is_free)


def with_key():
    person = Person()
    person.headers["x-api-key"] = API_KEY
    return person


@both_ways
@pytest.mark.parametrize("name", CASES)
def test_each_write_replays_and_no_private_value_is_written(name, restores):
    use, is_sanitized, *_ = CASES[name]
    use(person := Person())
    exchanges = [sanitized(each) if is_sanitized else each for each in person.exchanges]

    plan, text = replayed_plan(exchanges, restores=restores)

    writes = [
        e for e in exchanges if e.request.method != "GET" and b'"query(' not in e.request.body
    ]
    assert (len(plan.replayed.writes), plan.replayed.refused_writes) == (len(writes), [])
    assert set(plan.variables.values()) <= {"admin", ADMIN_PASSWORD, API_KEY}
    for private in (ADMIN_PASSWORD, API_KEY, OWN_PASSWORD, r"\b[tcs]0000\w+", "milk|tester|Second"):
        assert not re.search(private, text)


@both_ways
@pytest.mark.parametrize("style", ["tokens", "forms"])
def test_two_users_take_turns(style, restores):
    person, club = Person(), member_club.Club()
    person.send = sender(member_club.Club())

    def record(method, path, headers, body):
        person.headers = {}
        answer = person(method, path, body, **headers)
        return answer.status, answer.headers, answer.text

    member_club.use(record, style)

    plan, text = replayed_plan(person.exchanges, club, restores=restores)

    assert (len(plan.replayed.writes), plan.replayed.refused_writes) == (9, [])
    assert club.one("select fan || idol from follows") == "12"
    assert club.one("select id from users where bio is not null") == 2
    assert re.findall(r"allow skipped by \w+\.(\w+)", text) == ["log_in"]
    assert not re.search(f"annabel|benedict|Older|{member_club.PASSWORD}|env[.]", text)


@pytest.mark.parametrize("position", POSITIONS)
@pytest.mark.parametrize(
    ("denial", "restores"), [(401, True), (404, False), (200, True), (None, True)]
)
@pytest.mark.sampled(21)
def test_a_marked_value_is_a_secret_if_it_is_needed_and_otherwise_made_up(
    position, denial, restores
):
    for route in ("entrar", "notes"):
        mark = marked(position, random.Random(f"{position} {denial} {route}"))
        marks = {"entrar": {}, "notes": {}, "note": {}} | {route: {position: mark}}
        keys = keys_of(marks) if denial else {each: [] for each in marks}

        plan, text = replayed_plan(
            recorded(marks), GuardedNotes(keys, denial, limit=3), restores=restores
        )

        assert plan.replayed.refused_writes == []
        assert not shows(text, mark)
        assert not shows(text, TITLE)
        assert shows(str(plan.variables), mark) == (bool(denial) or position.startswith("basic"))


def test_a_word_in_a_path_is_a_secret_if_it_is_the_only_key(capsys):
    marks = {"notes": {"path": "open-sesame"}, "note": {}}

    plan, text = replayed_plan(recorded(marks), GuardedNotes(keys_of(marks)))

    assert list(plan.variables.values()) == ["open-sesame"]
    assert "sesame" not in text + capsys.readouterr().out


def test_the_progress_does_not_call_a_word_of_a_path_an_id(capsys):
    class Nested(Shop):
        def api(self, method, path, headers, body):
            if not path.startswith("workspaces/"):
                return 404, {}
            headers = {**headers, "x-api-key": API_KEY}
            return super().api(method, path.removeprefix("workspaces/"), headers, body)

    person = Person()
    person.send = sender(Nested())
    person.api("POST", "workspaces/1/boards", {"title": "My plans"})
    card = {"text": "test", "colour": "red"}
    person.api("POST", "workspaces/1/boards/1/cards", card)

    replayed_plan(person.exchanges, Nested())

    lines = re.findall("replaying (.*)", capsys.readouterr().out)
    assert lines[0] == "POST /api/***/1/boards with recorded values"
    assert lines[-1] == "POST /api/workspaces/1/boards/{id}/cards with other ids"


def test_a_repeated_read_has_a_line_only_if_the_first_one_did_not_replay():
    bearer(person := Person())
    replayed = replayed_plan(person.exchanges)[0].replayed
    first = next(each for each in replayed.requests if each.purpose is Purpose.READ)
    replayed.requests = [first, second := copy.copy(first), copy.copy(first)]
    assert list(_without_idle_reads(replayed)) == [first]

    first.refusal = "it got 404"
    assert list(_without_idle_reads(replayed)) == [first, second]


def test_a_value_is_kept_if_only_a_later_write_needs_it():
    class WithOwner(Shop):
        def api(self, method, path, headers, body):
            is_denied = method == "DELETE" and "tester" not in self.state["users"]
            return (403, {}) if is_denied else super().api(method, path, headers, body)

    bearer(person := Person())

    plan, _ = replayed_plan(person.exchanges, WithOwner())

    assert (plan.replayed.refused_writes, list(plan.variables.values())) == ([], ["tester"])


def test_a_value_is_kept_if_its_replacement_is_accepted_without_an_effect():
    class Quiet(Shop):
        def add(self, kind, fields):
            return super().add(kind, fields) if fields["shelf"] == "upper" else {"id": 1, **fields}

    (person := with_key()).api("POST", "1/boards", {"title": "My plans", "shelf": "upper"})

    _, text = replayed_plan(person.exchanges, Quiet())

    assert 'in POST /api/1/boards: shelf "upper"\n' in f"{text}\n"


def test_a_write_that_does_not_replay_stays_with_its_reason():
    class WithoutCards(Shop):
        def api(self, method, path, headers, body):
            return (
                (422, {"error": "closed"})
                if "cards" in path
                else super().api(method, path, headers, body)
            )

    bearer(person := Person())

    _, text = replayed_plan(person.exchanges, WithoutCards())

    assert re.search(r"# This did not replay: it got 422 .*closed.*\n.*\.create_card\(", text)
    assert re.search(r"# This did not replay: it needs .*\n.*\.delete_card\(", text)
    assert not re.search(r"allow .*(create|delete)_card|Second", text)


def test_a_date_keeps_its_distance_and_a_birthday_is_made_up():
    day = datetime.now(UTC) + timedelta(days=7)
    due = f"{day:%Y-%m-%d}"
    (person := with_key()).api("POST", "1/boards", {"title": "x", "due": due, "born": "1987-06-23"})

    plan, text = replayed_plan(person.exchanges, shop := Shop())

    assert f'due: today(7, "%Y-%m-%d", "{day:%A}")' in text
    assert 'born: "1985-01-01"' in text
    assert (shop.rows["board/1"]["due"], list(plan.variables.values())) == (due, [API_KEY])


@pytest.mark.parametrize("format", ["%d.%m.%Y", "%Y-%m-%dT19:30:00Z", "%Y-%m-%d 08:00", "%m/%d/%Y"])
@pytest.mark.parametrize("days", [3, -3])
def test_a_recorded_date_keeps_its_weekday_and_its_side_of_today(format, days):
    today = datetime.now(UTC).date()
    for then in (datetime(2020, 2, day, 23, 50, tzinfo=UTC) for day in range(21, 28)):
        recorded = then + timedelta(days=days)

        found = relative_date(recorded.strftime(format), then)

        sent = datetime.strptime(date_after(*astuple(found)), format).replace(tzinfo=UTC)
        assert sent.weekday() == recorded.weekday()
        assert (sent.date() - today).days * days / 3 in range(3, 10)


def test_a_timestamp_keeps_its_weekday_and_its_time_of_day():
    then, visit = datetime(2020, 2, 27, 23, 50, tzinfo=UTC), datetime(2020, 3, 3, 9, 20, tzinfo=UTC)

    found = relative_date(str(int(visit.timestamp())), then)

    sent = datetime.fromtimestamp(int(date_after(*astuple(found))), UTC)
    assert f"{sent:%w %X}" == f"{visit:%w %X}"


def test_the_day_of_the_recording_stays_today():
    found = relative_date("2020-02-27", datetime(2020, 2, 27, tzinfo=UTC))

    assert date_after(*astuple(found)) == f"{datetime.now(UTC):%Y-%m-%d}"


def saved(*paths):
    person = with_key()
    for path in paths:
        person.api("POST", path, {"title": "My plans", "text": "Buy paint", "colour": "red"})
    files = files_of(replayed_plan(person.exchanges)[0])
    for path, text in files.texts.items():
        Path(path).write_text(text)
    return files


def test_a_new_recording_keeps_edited_added_and_deleted_lines():
    saved("1/boards")
    plan, requests = Path("plans/stack.plan"), Path("plans/stack_requests.plan")
    own = 'xfail duplicate by web_client.create_board "known"'
    plan.write_text(plan.read_text().replace("crash web", own))
    requests.write_text(requests.read_text().replace('"localhost"', '"shop.localhost"'))

    for _ in range(2):
        assert saved("1/boards", "1/boards/1/cards").path == str(plan)

    assert [plan.read_text().count(each) for each in (own, "crash web", "create_card")] == [1, 0, 1]
    assert re.findall('Host "(.*)"', requests.read_text()) == ["shop.localhost"]


def test_a_recording_that_lacks_a_write_gets_its_own_plan():
    saved("1/boards", "1/boards/1/cards")

    files = saved("1/boards")

    assert files.path == "plans/stack_recording.plan"
    assert "lacks web_client.create_card" in files.notes[0]
    assert f"delete {files.path} and record again" in files.notes[1]
    assert saved("1/boards").path == files.path


def test_a_kept_recording_is_whole_and_private():
    (person := with_key()).api("POST", "1/boards", {"title": "Grüße"})
    person("POST", "/notes", "caf\xe9")
    kept = KeptRecording(Path.cwd())

    assert kept.write(Recording(person.exchanges)) == ""

    assert kept.read().exchanges == person.exchanges
    assert (kept.file.stat().st_mode & 0o077, kept.is_unused) == (0, True)
    kept.file.write_text("[]")
    assert kept.read() is None


def test_a_reason_has_no_private_part_of_a_path():
    marks = {"notes": {"path": (key := "kq83Hd7sLw02mZx5")}, "note": {}}

    plan, text = replayed_plan(recorded(marks), GuardedNotes({"notes": ["another"], "note": []}))

    assert plan.replayed.requests[-1].refusal == "it needs the response to POST /notes/***"
    assert key not in text


class WithPins(Shop):
    """A pin refers to a card and to a seeded wall. The title of a board is unique."""

    def api(self, method, path, headers, body):
        if path == "1/boards" and any(e.get("title") == body["title"] for e in self.rows.values()):
            return 409, {}
        if path != "1/pins":
            return super().api(method, path, headers, body)
        is_known = f"card/{body['target']}" in self.rows and body["wall_id"] == 1
        return (201, self.add("pin", body)) if is_known else (404, {})


def pinned(**fields):
    person = with_key()
    person.send = sender(WithPins())
    person.api("POST", "1/boards", {"title": "My plans"})
    person.api("POST", "1/boards/1/cards", {"text": "Buy paint", "colour": "red"})
    person.api("POST", "1/pins", {"count": 1, "target": 1, "wall_id": 1, **fields})
    return replayed_plan(person.exchanges, WithPins())[1]


def test_equal_ids_get_their_true_origins_whatever_their_names():
    text = pinned()

    assert re.search(r"let target_value = call \w+\.create_card\(board_id\)", text)
    assert "json { count: 1, target: target_value, wall_id: 1 }" in text


class WithParcels(Shop):
    """A parcel names a board and a card in fields of one name. Only `itemId` is checked."""

    def api(self, method, path, headers, body):
        if path == "1/parcels":
            is_known = "itemId" not in body or f"card/{body['itemId']}" in self.rows
            return (201, self.add("parcel", {})) if is_known else (404, {})
        return super().api(method, path, headers, body)


def with_parcel(fields):
    person = with_key()
    person.send = sender(WithParcels())
    person.api("POST", "1/boards", {"title": "My plans"})
    person.api("POST", "1/boards/1/cards", {"text": "Buy paint", "colour": "red"})
    person.api("POST", "1/parcels", fields)
    return replayed_plan(person.exchanges, WithParcels())[1]


def test_the_outer_field_says_which_of_two_equal_ids_is_meant():
    text = with_parcel({"board": {"optionId": 1}, "card": {"optionId": 1}})

    board, card = (
        re.search(rf"let (\w+) = call \w+.create_{e}", text)[1] for e in ("board", "card")
    )
    assert f"create_parcel({board}, {card})" in text
    assert "equal number" not in text


def test_an_id_that_neither_a_name_nor_a_replay_confirms_is_named():
    text = with_parcel({"paymentId": 1})

    assert "so check them:\n paymentId in POST /api/1/parcels from POST /api/1/boards" in text


def test_an_id_that_a_replay_confirms_is_not_named():
    assert "equal number" not in with_parcel({"itemId": 1})


class Redirecting(Shop):
    """A vote redirects with 307 after it has written. So does an old URL, which writes nothing."""

    def answer(self, method, path, headers, body):
        if path.endswith("/vote") and (board := self.rows.get(f"board/{path.split('/')[2]}")):
            board["votes"] = board.get("votes", 0) + 1
            return 307, [("location", "/results")], ""
        if path in ("/old/boards", "/api/1/boards/"):
            return 307, [("location", "/api/1/boards")], ""
        return super().answer(method, path, headers, body)


@pytest.mark.parametrize("method", ["GET", "POST"])
def test_a_request_that_redirects_with_307_is_a_write_if_it_changes_a_table(method):
    person = with_key()
    person.send = sender(Redirecting())
    for path in ("/old/boards", "/api/1/boards/"):
        person("POST", path)
    person.api("POST", "1/boards", {"title": "My plans"})
    person(method, "/boards/1/vote")

    _, text = replayed_plan(person.exchanges, Redirecting())

    assert re.search(rf"{method} /boards/{{id}}/vote \(.*\) changes rows", text)
    assert "ok on 307" in text
    assert re.search(r"POST /old/boards \(.*\): it changes no table", text)
    assert '"/api/1/boards/"' not in text


def test_only_a_write_that_needs_another_text_for_its_repetition_gets_a_number():
    text = pinned()

    assert re.findall(r"(\w+)\(.*unique_number", text) == ["create_board"]
    assert re.findall(r'(\w+): "[\w ]+{n}"', text) == ["title"]


def test_a_later_request_repeats_a_text_with_its_number():
    text = pinned(caption="My plans")

    assert re.findall(r"(\w+)\(.*board_number", text) == ["create_board", "create_pin"]
    first, second = re.findall(r'"([\w ]+){n}"', text)
    assert first == second


def test_a_text_stays_constant_if_a_later_request_has_its_slug():
    assert "unique_number" not in pinned(caption="my-plans")


def test_only_the_writes_that_a_load_checks_are_left_to_it():
    class InMemory(InProcess):
        def effect(self, before, after):
            return frozenset()

        def stores(self, cookies=()):
            return Stores()

    bearer(person := Person())
    replayed = replay_recording(Recording(person.exchanges), InMemory(Shop()), None, {}, print)
    plan = RecordedPlan(replayed, load_stack(".", ["compose.yaml"]), [], [], {})

    untested = plan.leave_to_load([e.step for e in replayed.writes if e.step.method != "DELETE"])

    allowances = re.findall(r"allow (?:untested by )?(\S+)", plan.text('use "compose.yaml"'))
    assert untested == ["web_client.delete_card"]
    assert "web_client.create_card" in allowances
    assert {"idle-faults", *untested}.isdisjoint(allowances)


def test_the_load_of_one_action_excuses_no_other_action_at_its_path():
    bearer(person := Person())
    replayed = replayed_plan(person.exchanges)[0].replayed
    replayed.stores = Stores()
    write = replayed.writes[-1]
    write.effect, other = frozenset(), copy.copy(write.step)
    for step, action in ((write.step, "archive"), (other, "expand")):
        step.query = [("action=", Slot("action", action, [Fixed(action)], is_choice=True))]
    plan = RecordedPlan(replayed, load_stack(".", ["compose.yaml"]), [], [], {})

    assert plan.leave_to_load([other]) == ["web_client.archive_row"]
    assert plan.leave_to_load([write.step]) == []


def test_without_sql_each_allowance_has_a_table_and_so_accepts_no_refusal():
    class WithDocuments(InProcess):
        def stores(self, cookies=()):
            return Stores(has_tables=True, has_sql=False)

    bearer(person := Person())
    stack = WithDocuments(Shop())
    replayed = replay_recording(Recording(person.exchanges), stack, stack.save(), {}, print)
    plan = RecordedPlan(replayed, load_stack(".", ["compose.yaml"]), [], [], {})

    lines = re.findall("allow untested .*", files_of(plan).texts["plans/stack.plan"])
    assert len(lines) == 5
    assert all(' in "' in line for line in lines)


def test_the_secret_name_of_an_account_is_in_no_path():
    class ByOwner(Shop):
        def api(self, method, path, headers, body):
            return super().api(method, path.removeprefix("admin/"), headers, body)

    person = Person()
    person.send = sender(ByOwner())
    login = b64encode(f"admin:{ADMIN_PASSWORD}".encode()).decode()
    person.headers["authorization"] = f"Basic {login}"
    person.api("POST", "admin/1/boards", {"title": "My plans"})

    _, text = replayed_plan(person.exchanges, ByOwner())

    assert 'POST "/api/{env.RECORDED_USER}/1/boards"' in text
    assert "admin" not in text


@pytest.mark.parametrize(
    ("of_user", "of_session", "purpose"),
    [
        ("CELL", "ADDED", Purpose.READ),
        ("CELL", "CELL", Purpose.WRITE),
        ("ADDED", "ADDED", Purpose.WRITE),
    ],
)
def test_a_link_that_logs_in_is_declared_a_write_only_for_a_new_record(
    of_user, of_session, purpose
):
    sign_up = ReplayedRequest(
        MagicMock(is_read=False), 0, Purpose.WRITE, effect={Touch("users", "ADDED", "")}
    )
    link = ReplayedRequest(MagicMock(action="", answer=Mock(status=302)), 0, Purpose.READ)
    link.effect = {Touch("users", of_user, ""), Touch("sessions", of_session, "")}

    _find_purposes(
        ReplayedRecording(MagicMock(), [sign_up, link], [], Stores(session_tables=["sessions"])),
        MagicMock(),
    )

    assert link.purpose is purpose


class BusyShop(Shop):
    """It counts its views, and the job of a write runs during the next read."""

    def __init__(self):
        super().__init__()
        self.state |= {"views": {}, "mails": {}}
        self.has_job = False

    def answer(self, method, path, headers, body):
        if method == "GET":
            self.state["views"][len(self.state["views"])] = path
            self.state["mails"].update({"thanks": 1} if self.has_job else {})
        self.has_job = method == "POST"
        return super().answer(method, path, headers, body)


def test_the_job_of_a_write_is_not_taken_for_the_effect_of_a_read():
    person = with_key()
    person.api("POST", "1/boards", {"title": "My garden"})
    person.api("GET", "1/boards/1")

    plan, _ = replayed_plan(person.exchanges, BusyShop())

    assert plan.replayed.requests[1].effect == {Touch("views", "", "")}
    assert re.search(r'allow bookkeeping by \S+ in "views"', plan.text('use "start.plan"'))


@pytest.mark.parametrize(("delay", "lines"), [(7.0, 1), (0.3, 0)])
def test_a_slow_job_gets_its_line(monkeypatch, delay, lines):
    def await_changes(self, tables, seconds):
        followed.append(seconds)
        return {"receipts": delay} if len(followed) == 2 else {}

    followed = []
    monkeypatch.setattr(InProcess, "stores", lambda *_: Stores(has_tables=True, has_workers=True))
    monkeypatch.setattr(
        InProcess, "changes_while_idle", lambda _: {"receipts": delay}, raising=False
    )
    monkeypatch.setattr(InProcess, "await_changes", await_changes, raising=False)
    use, *_ = next(iter(CASES.values()))
    use(person := Person())

    plan, text = replayed_plan(person.exchanges)

    writes = [each for each in plan.replayed.requests if each.purpose is Purpose.WRITE]
    assert len(re.findall(r'expect job by \S+ in "receipts" within 20s', text)) == lines
    assert [each for each in writes if each.slow_jobs] == writes[1 : 1 + lines]
    assert len(followed) == 2 * lines


def test_a_slow_job_may_belong_to_a_link():
    page, export = (
        Mock(refusal="", purpose=Purpose.READ, effect=effect, slow_jobs={})
        for effect in (set(), {Touch("tasks", "ADDED", "")})
    )
    stack = Mock(changes_while_idle=lambda: {"tasks": 7.0}, await_changes=lambda *_: {"tasks": 7.0})

    find_slow_jobs(Mock(requests=[page, export]), stack, Mock(send=lambda _: None), None, print)

    assert (page.slow_jobs, export.slow_jobs) == ({}, {"tasks": 20})
