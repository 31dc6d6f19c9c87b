"""`explore together` on real databases: each planted bug is one finding, and its fix passes."""

import re
import shlex
import shutil
import sys
import uuid
from pathlib import Path

import pytest

from planc_vocabulary.result_kinds import ResultKind
from support import launch

from .corpus.live_runs import rechecked

pytestmark = pytest.mark.system

SERVER = """use "planc/%(product)s" as lib
cluster db {
  nodes 1 of lib.%(product)s
  alias "db.test"
  set database = "theatre"
  set user = "theatre"
  %(password)s
}
"""
PLAN = """plan "Box office"
%(server)s
service theatre {
  command "%(python)s {project}/theatre.py"
  env MODE = "%(mode)s"
  env PRODUCT = "%(product)s"
  env FILE = "%(file)s"
  ports http 8000
  ready GET "/health" on http within 60s
}
cluster web {
  nodes 1 of theatre
  %(depends)s
}
client account over http on port 8000 {
  login() POST "/login" returns json.value
}
client api over http on port 8000 {
  auth once call account.login()
  create(other n)         POST "/create/opera{n}" returns json.value
  book(show)              POST "/book/{show}"
  move(show, other hall)  POST "/move/{show}/{hall}"
  host(show, other name)  POST "/host/{show}/{name}"
  vote(show)              POST "/vote/{show}"
  annotate(show, other n) POST "/annotate/{show}/note{n}"
  advertise(show)         POST "/advertise/{show}"
  tip()                   POST "/tip"
  cancel(show)            POST "/cancel/{show}"
  programme()             GET "/programme"
}
scenario "overlaps" {
  %(allow)s
  let show = call api.create(unique_number()) on web
  call api.annotate(show, 1)
  explore together for %(time)s {
    %(block)s
  }
}
"""
BOOK, VOTE, MOVE = "call api.book(show)", "call api.vote(show)", 'call api.move(show, "<b>")'
EVERYTHING = [
    "call api.create(unique_number())",
    BOOK,
    MOVE,
    'call api.host(show, "first")',
    'call api.host(show, "second")',
    VOTE,
    "call api.annotate(show, unique_number())",
    "call api.programme()",
]
ON_SERVERS = ["call api.advertise(show)", "call api.tip()"]


def products(daily):
    others = (each for each in ("sqlite", "postgres", "mariadb") if each != daily)
    return [daily, *(pytest.param(each, marks=pytest.mark.nightly) for each in others)]


def explore(folder, mode, block, product="sqlite", *, arguments=("run",), plan=PLAN, **others):
    has_server = product != "sqlite"
    password = 'set password = "planc"' if product == "mariadb" else ""
    values = {
        "server": SERVER % {"product": product, "password": password} if has_server else "",
        "depends": "depends on db" if has_server else "",
        "block": "\n    ".join(block),
        "file": "{node.data}/theatre.db",
        "time": "5min",
        "allow": "",
    }
    values |= {"python": sys.executable, "mode": mode, "product": product, **others}
    for name in ("theatre.py", "library.py"):
        shutil.copy(Path(__file__).with_name(name), folder)
    (folder / "planc.yaml").write_text("backend: local\n")
    (folder / "plans").mkdir(exist_ok=True)
    (folder / "plans/office.plan").write_text(plan % values)
    done = launch.planc(*arguments, cwd=folder)
    print(done.stdout, done.stderr)
    if " could not run)" in done.stdout:
        pytest.skip(done.stdout)
    path = max(folder.glob("reports/*/scenarios/*/summary.json"), key=lambda e: e.stat().st_mtime)
    return rechecked(path.parent)


def races(summary):
    return [e for e in summary.expectations if e.kind is ResultKind.RACE and e.result == "failed"]


def findings(summary):
    """Return the lines that would accept the findings, without their first and last words."""
    return sorted(" ".join(each.evidence[-1].split()[1:-1]) for each in races(summary))


@pytest.mark.nightly
@pytest.mark.parametrize("product", products("postgres"))
def test_each_bug_is_one_finding(tmp_path, product):
    block = EVERYTHING
    expected = [
        'broken-remainder by api.create in "prices"',
        "server-error by api.create",
        'duplicate by api.vote in "votes"',
        'lost-data by api.annotate in "notes"',
        'lost-update by api.annotate in "notes"',
        'lost-update by api.book in "shows"',
        'lost-update by api.host in "shows"',
        'lost-update by api.move in "shows"',
    ]
    if product != "sqlite":
        block = block + ON_SERVERS
        expected += [
            'double-write by api.tip in "tips"',
            'partial-write by api.advertise in "posters"',
        ]

    assert findings(explore(tmp_path, "buggy", block, product)) == sorted(expected)


@pytest.mark.nightly
@pytest.mark.parametrize("product", products("sqlite"))
def test_the_healthy_service_passes(tmp_path, product):
    block = [*EVERYTHING, "call api.tip()", "call api.cancel(show)"]

    summary = explore(tmp_path, "", block, product)

    assert summary.verdict == "passed"
    assert summary.expectations[-1].data["trials_left"] == 0
    # PostgreSQL has a remark of its own on a host that lacks its usual locale.
    [note] = (e for e in summary.remarks if not (summary.is_routine(e) or "used the locale" in e))
    assert note.startswith("api.book kept lowering shows.seats")
    data = summary.expectations[-1].data
    harmless = {"no difference", "excused"}
    assert sum(each["result"] in harmless for each in data["trial_list"]) == data["trials"]


def test_a_finding_shows_its_statements_and_its_replay_passes_on_the_fix(tmp_path):
    block = [BOOK, MOVE, 'xfail lost-update by api.book in "shows" "known"']
    summary = explore(tmp_path, "buggy", block, "mariadb")
    [race], replay = races(summary), shlex.split(summary.replay)[1:]
    text = "\n".join(race.evidence)

    assert findings(summary) == ['lost-update by api.move in "shows"']
    assert text.index("select seats") < text.index("(held here") < text.index("set seats")
    assert "A, then B: seats = 49" in text
    assert "now:       seats = 50" in text
    report = (tmp_path / "reports/office/index.html").read_text()
    assert "<code>update shows set hall" in report
    assert races(explore(tmp_path, "buggy", block, "mariadb", arguments=replay))
    assert explore(tmp_path, "", block, "mariadb", arguments=replay).verdict == "passed"


@pytest.mark.parametrize("product", products("postgres"))
def test_a_server_error_that_only_an_overlap_causes_fails(tmp_path, product):
    block, replay = ["call api.create(7)"], ("run", "--calls", "api.create,api.create")

    summary = explore(tmp_path, "buggy", block, product, arguments=replay)

    assert findings(summary) == ["server-error by api.create"]
    [data] = (each.data for each in races(summary))
    steps = zip(data["roles"], data["side_by_side"][1:-1], strict=True)
    failed = ["".join(line).split()[0] for role, line in steps if role == "failed"]
    assert failed == ([] if product == "sqlite" else ["insert"])
    assert re.search("(?i)unique|duplicate", "".join(data["logged"]))
    assert data["violated_at"] > 0


@pytest.mark.parametrize(("mode", "harms"), [("buggy", ["double-write"]), ("", [])])
def test_a_lost_answer_must_not_store_a_write_twice(tmp_path, mode, harms):
    replay = ("run", "--calls", "api.tip")

    summary = explore(tmp_path, mode, ["call api.tip()"], "postgres", arguments=replay)

    assert [each.split()[0] for each in findings(summary)] == harms
    assert summary.verdict == ("failed" if harms else "passed")


@pytest.mark.parametrize(("mode", "harms"), [("buggy", ["lost-data", "lost-update"]), ("", [])])
def test_a_crash_between_two_commits_must_lose_nothing(tmp_path, mode, harms):
    block = ["call api.annotate(show, unique_number())"]

    summary = explore(tmp_path, mode, block)

    assert [each.split()[0] for each in findings(summary)] == harms
    assert summary.verdict == ("failed" if harms else "passed")


def test_a_known_race_that_is_fixed_fails(tmp_path):
    block = [BOOK, 'xfail lost-update by api.book "known"']

    assert explore(tmp_path, "buggy", block).verdict == "xfailed"
    assert explore(tmp_path, "", block).verdict == "failed"


@pytest.mark.nightly
@pytest.mark.parametrize(("mode", "verdict"), [("single", "inconclusive"), ("mutex", "passed")])
def test_one_worker_is_inconclusive_but_a_mutex_passes(tmp_path, mode, verdict):
    summary = explore(tmp_path, f"buggy {mode}", [BOOK])

    assert summary.verdict == verdict
    assert ("could not overlap" in summary.because) == (mode == "single")
    assert mode == "single" or "without a hold" in summary.expectations[-1].measured


@pytest.mark.nightly
@pytest.mark.parametrize(("mode", "verdict"), [("single", "passed"), ("bans", "inconclusive")])
def test_idle_faults_excuse_one_worker_but_no_harm_that_cannot_be_repeated(tmp_path, mode, verdict):
    summary = explore(tmp_path, f"buggy {mode}", [BOOK], allow='allow idle-faults "one worker"')

    assert summary.verdict == verdict
    assert ("lost-update by api.book" in summary.because) == (mode == "bans")


@pytest.mark.nightly
@pytest.mark.parametrize(("mode", "count"), [("buggy cache", 1), ("cache", 0)])
def test_a_cache_that_outlasts_a_restore_gets_fresh_records(tmp_path, mode, count):
    summary = explore(tmp_path, mode, [BOOK])

    assert summary.verdict == ("failed" if count else "passed")
    assert len(races(summary)) == count
    assert any("fresh records" in each for each in summary.remarks)


def test_a_database_of_the_user_is_never_restored(tmp_path, monkeypatch):
    # Only on a host without namespaces does a node reach a real file, if it is new in /tmp.
    monkeypatch.setenv("PLANC_NETWORK_MODE", "redirect")
    file = Path("/tmp", f"planc-test-{uuid.uuid4().hex}.db")

    summary = explore(tmp_path, "buggy", [VOTE, "call api.programme()"], file=file)

    assert findings(summary) == ['duplicate by api.vote in "votes"']
    assert any("nothing up in your own database: api.vote" in each for each in summary.remarks)
    assert any("planc may not have created" in each for each in summary.remarks)


@pytest.mark.nightly
def test_a_refusal_with_the_status_200_is_no_acknowledgement(tmp_path):
    block = ['call api.host(show, "first")', 'call api.host(show, "second")']

    assert explore(tmp_path, "rpc", block).verdict == "passed"
    assert findings(explore(tmp_path, "buggy rpc", block)) == ['lost-update by api.host in "shows"']


def test_a_call_that_never_works_fails_at_its_line(tmp_path):
    summary = explore(tmp_path, "", [BOOK, "call api.book(999)"])

    assert summary.verdict == "failed"
    assert [each.text for each in summary.expectations] == ["call api.book(999)"]


@pytest.mark.nightly
@pytest.mark.parametrize(("mode", "count"), [("keeps_show", 1), ("fixed", 0)])
def test_a_read_that_also_fails_in_series_is_an_excuse(tmp_path, mode, count):
    block = ["call api.programme()", "call api.cancel(show)"]
    arguments = ("run", "--calls", "api.cancel,api.cancel")

    summary = explore(tmp_path, mode, block, arguments=arguments)

    texts = [e.text for e in summary.expectations[-1].excuses if e.name == "broken in series"]
    assert (summary.verdict, len(texts)) == ("passed", count)
    assert all("api.programme after api.cancel" in each for each in texts)


@pytest.mark.nightly
@pytest.mark.parametrize(("mode", "harms"), [("garbles", ["broken-read"]), ("garbles mutex", [])])
def test_a_read_that_an_overlap_breaks_fails_although_the_tables_are_right(tmp_path, mode, harms):
    block = ["call api.tip()", "call api.programme()"]

    summary = explore(tmp_path, mode, block, arguments=("run", "--calls", "api.tip,api.tip"))

    assert [each.split()[0] for each in findings(summary)] == harms
    assert summary.verdict == ("failed" if harms else "passed")
