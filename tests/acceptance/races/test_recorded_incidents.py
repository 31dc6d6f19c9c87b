"""The plan of a recording tells a healthy service from those that an incident harms."""

import re
import shutil
import sys
from pathlib import Path

import pytest
from tests.commands.init.test_init_command import planc, require_sandbox

from . import ledger
from .corpus.live_runs import rechecked
from .test_explore_together import findings

pytestmark = pytest.mark.system

USE = """
import json, os, urllib.request
opener = urllib.request.build_opener(urllib.request.HTTPCookieProcessor())
def send(path, **body):
    data = json.dumps(body).encode() if body else None
    kind = {"Content-Type": "application/json"}
    opener.open(urllib.request.Request(os.environ["PLANC_URL"] + path, data, kind))
for path in ("/users", "/login"):
    send(path, name="bookkeeper", password="correct-horse-7")
send("/entries", text="Rent for March")
send("/entries")
"""
COMMAND = ("init", "--command", f"{sys.executable} ledger.py")


def record(project, *options, use=USE):
    require_sandbox(project)
    shutil.copy(ledger.__file__, project)
    (project / "use.py").write_text(use)
    status, output = planc(
        project, *COMMAND, *options, "--env", "MODE=healthy", "--record", "python3 use.py"
    )
    assert (status, output.count("starting the")) == (0, 1), output
    return project


@pytest.fixture(scope="module")
def on_postgres(tmp_path_factory):
    if not (shutil.which("postgres") or any(Path("/usr/lib/postgresql").glob("*/bin/postgres"))):
        pytest.skip("PostgreSQL is not installed")
    return record(tmp_path_factory.mktemp("ledger"), "--with", "postgres")


def edit(file, pattern, replacement):
    text, count = re.subn(pattern, replacement, file.read_text())
    assert count
    file.write_text(text)


def run(project, *options):
    print(planc(project, "run", *options)[1])
    (file,) = project.glob("reports/*/**/test_*/**/summary.json")
    return rechecked(file.parent)


def test_a_healthy_service_passes_although_a_crash_ends_its_sessions(on_postgres, tmp_path):
    project = shutil.copytree(on_postgres, tmp_path / "ledger")
    edit(project / "plans/service.plan", "for 6s", "for 500ms")

    summary = run(project)

    assert summary.verdict == "passed"
    assert set(summary.expectations[-1].data["writes"].values()) == {"tested"}
    assert any(re.match("only `planc hunt` .* under an incident", each) for each in summary.remarks)
    assert "7 under an incident" in summary.expectations[-1].measured


@pytest.mark.parametrize(
    ("mode", "incident", "harm"),
    [
        ("swallows", "restart postgres", "partial-write"),
        ("retries", "pause postgres for 2s", "double-write"),
        pytest.param("forgets", "crash web", "partial-write", marks=pytest.mark.nightly),
        pytest.param("unlogged", "crash postgres", "partial-write", marks=pytest.mark.nightly),
        pytest.param("connects-once", "restart postgres", "no-recovery", marks=pytest.mark.nightly),
    ],
)
def test_each_incident_finds_its_bug(on_postgres, tmp_path, mode, incident, harm):
    project = shutil.copytree(on_postgres, tmp_path / "ledger")
    edit(project / "plans/start.plan", "healthy", mode)
    edit(project / "plans/service.plan", "(?s)crash web.*crash postgres", incident)

    summary = run(project, "--calls", "web_client.create_entry")

    assert [each.split()[0] for each in findings(summary)] == [harm]


@pytest.mark.parametrize(("when", "harms"), [("too-early", ["partial-write"]), ("in-time", [])])
def test_a_job_must_be_queued_after_the_commit(on_postgres, tmp_path, when, harms):
    project = shutil.copytree(on_postgres, tmp_path / "ledger")
    edit(project / "plans/start.plan", "healthy", f"queues {when}")
    edit(project / "plans/service.plan", "(?s)crash web.*crash postgres", "")

    summary = run(project, "--calls", "web_client.create_entry")

    assert [each.split()[0] for each in findings(summary)] == harms
    assert "1 with a slow commit" in summary.expectations[-1].measured


def with_slow_queue(recorded, folder, mode):
    project = shutil.copytree(recorded, folder / "ledger")
    edit(project / "plans/start.plan", "healthy", f"notifies-late {mode}")
    skipped = 'allow skipped by visitor.sign_up "it has no queue"'
    edit(project / "plans/service.plan", "(?s)crash web.*crash postgres", skipped)
    return project


@pytest.mark.nightly
def test_a_slow_queue_beside_a_timer_is_no_lost_update(on_postgres, tmp_path):
    summary = run(with_slow_queue(on_postgres, tmp_path, "wakes ticks"))

    assert (summary.verdict, findings(summary)) == ("passed", [])
    (remark,) = (each for each in summary.remarks if "inbox.ticks" in each)
    assert remark.startswith("not tested: what a timer")


@pytest.mark.nightly
def test_the_ticks_of_a_timer_are_no_work_of_a_write(on_postgres, tmp_path):
    project = shutil.copytree(on_postgres, tmp_path / "ledger")
    edit(project / "plans/start.plan", "healthy", "ticks")

    summary = run(project, "--calls", "web_client.create_entry,web_client.create_entry")

    assert summary.verdict == "passed"
    assert any(each.endswith("does to inbox.ticks") for each in summary.remarks)


def test_a_race_is_found_in_a_slow_job_that_shares_its_row_with_a_timer(on_postgres, tmp_path):
    project = with_slow_queue(on_postgres, tmp_path, "miscounts ticks")

    summary = run(project, "--calls", "web_client.create_entry,web_client.create_entry")

    assert findings(summary) == ['lost-update by web_client.create_entry in "inbox"']


@pytest.mark.nightly
@pytest.mark.parametrize(("mode", "harms"), [("", []), ("miscounts", ["lost-update"])])
def test_a_further_stack_that_has_missed_a_slow_job_begins_again(
    on_postgres, tmp_path, monkeypatch, mode, harms
):
    monkeypatch.setenv("PLANC_STACKS", "2")
    project = with_slow_queue(on_postgres, tmp_path, mode)
    edit(project / "ledger.py", "else 1.0", "else 2.0")

    summary = run(project)

    assert [each.split()[0] for each in findings(summary)] == harms
    assert summary.verdict == ("failed" if harms else "passed")
    assert summary.expectations[-1].data["stacks"] == 2


@pytest.mark.nightly
def test_a_write_that_must_precede_a_slow_job_is_tested(on_postgres, tmp_path):
    project = with_slow_queue(on_postgres, tmp_path, "")
    edit(project / "plans/service_requests.plan", "cookies", 'cookies\nrecall_it() POST "/recalls"')
    step = "call web_client.recall_it() on web\nallow skipped by visitor"
    edit(project / "plans/service.plan", "allow skipped by visitor", step)

    summary = run(project, "--calls", "web_client.recall_it")

    assert summary.expectations[-1].data["writes"]["web_client.recall_it"] == "tested"
    assert any(each.endswith("without it: web_client.recall_it") for each in summary.remarks)


@pytest.mark.nightly
def test_a_job_that_breaks_the_next_call_fails(on_postgres, tmp_path):
    summary = run(with_slow_queue(on_postgres, tmp_path, "chokes"), "--calls", "visitor.sign_up")

    assert summary.verdict == "failed"
    assert "does not work even without an overlap" in summary.expectations[0].measured


@pytest.mark.nightly
def test_a_job_that_no_trial_awaits_is_untested(on_postgres, tmp_path):
    project = with_slow_queue(on_postgres, tmp_path, "dawdles miscounts")

    summary = run(project, "--calls", "web_client.create_entry,web_client.create_entry")

    assert summary.verdict == "inconclusive"
    assert 'untested by web_client.create_entry in "notices"' in summary.expectations[-1].measured


def test_a_script_that_fails_before_its_first_write_gets_no_plan(tmp_path):
    require_sandbox(tmp_path)
    shutil.copy(ledger.__file__, tmp_path)
    (tmp_path / "use.py").write_text(USE.partition("for path")[0] + 'send("/")\nsend("/absent")')

    for options in (("--record", "python3 use.py"), ()):
        status, output = planc(tmp_path, *COMMAND, "--env", "MODE=healthy", *options)

        assert status == 2, output
        assert "`python3` exited with status 1 before it had sent a write" in output
        assert not list(tmp_path.glob("plans/*"))


def test_another_option_reuses_the_recording_and_an_early_answer_fails(tmp_path):
    record(tmp_path)
    (tmp_path / "use.py").unlink()

    status, output = planc(tmp_path, *COMMAND, "--env", "MODE=other")
    assert (status, "using the last recording" in output) == (0, True), output
    edit(tmp_path / "plans/start.plan", "other", "answers-early")

    summary = run(tmp_path, "--calls", "web_client.create_entry")
    assert findings(summary) == ['partial-write by web_client.create_entry in "entries"']


@pytest.mark.nightly
def test_a_refused_write_is_named_and_the_others_are_tested(on_postgres, tmp_path):
    project = shutil.copytree(on_postgres, tmp_path / "ledger")
    edit(project / "plans/service_requests.plan", 'POST "/entries"', 'POST "/moved"')
    for_one_table = 'allow untested by web_client.create_entry in "entries" "it cannot be held"'
    edit(project / "plans/service.plan", "(?s)crash web.*crash postgres", for_one_table)

    summary = run(project)

    account = summary.expectations[-1].data["writes"]
    assert (summary.verdict, account["visitor.sign_up"]) == ("inconclusive", "tested")
    assert re.search(r"service.plan:\d+, where it gets 404", account["web_client.create_entry"])
    assert "allow untested" not in summary.expectations[-1].measured
    assert summary.expectations[-1].data["refused_call"]


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("call", "harms"), [("web_client.create_entry", ["double-write"]), ("visitor.sign_up", [])]
)
def test_a_key_that_does_not_stop_a_repetition_fails(on_postgres, tmp_path, call, harms):
    project = shutil.copytree(on_postgres, tmp_path / "ledger")
    keyed = r'\g<0> header "Idempotency-Key" "k1"'
    edit(project / "plans/service_requests.plan", 'POST "/(entries|users)"', keyed)

    summary = run(project, "--calls", f"{call},{call}")

    assert [each.split()[0] for each in findings(summary)] == harms
    assert ("the key is ignored" in summary.because) is bool(harms)


@pytest.mark.nightly
def test_a_constant_id_works_again_after_a_crash_has_ended_the_session(on_postgres, tmp_path):
    project = shutil.copytree(on_postgres, tmp_path / "ledger")
    edit(
        project / "plans/service_requests.plan", "cookies", 'cookies\nundo_it() DELETE "/entries/1"'
    )
    steps = "call web_client.undo_it() on web\ncrash web"
    edit(project / "plans/service.plan", "(?s)crash web.*crash postgres", steps)

    assert run(project, "--calls", "web_client.undo_it").verdict == "passed"


@pytest.mark.nightly
def test_allow_untested_accepts_no_server_error(on_postgres, tmp_path):
    project = shutil.copytree(on_postgres, tmp_path / "ledger")
    edit(project / "plans/service_requests.plan", "text:", "misspelled:")
    allowance = 'allow untested by web_client.create_entry "it is slow"'
    edit(project / "plans/service.plan", "(?s)crash web.*crash postgres", allowance)

    assert run(project).verdict == "failed"


@pytest.mark.nightly
def test_a_quota_of_unique_names_and_a_check_behind_a_cache_are_tested(tmp_path):
    use = USE.partition('send("/entries"')[0]
    record(tmp_path, use=f'{use}send("/bills", title="Office chairs"); send("/refunds", target=1)')
    edit(tmp_path / "plans/service.plan", "crash web", "")

    assert sorted(findings(run(tmp_path))) == [
        'duplicate by web_client.create_bill in "bills"',
        'duplicate by web_client.create_refund in "refunds"',
    ]
    replay = run(tmp_path, "--calls", "web_client.create_bill,web_client.create_bill")
    assert findings(replay) == ['duplicate by web_client.create_bill in "bills"']


@pytest.fixture(scope="module")
def with_worker(on_postgres, tmp_path_factory):
    use = USE.partition('send("/entries"')[0] + 'send("/nudges", urgent=True)'
    options = ("--with", "postgres", "--command", f"{sys.executable} ledger.py worker")
    return record(tmp_path_factory.mktemp("worker"), *options, use=use)


@pytest.mark.nightly
def test_a_worker_that_takes_jobs_only_after_the_trials_is_no_pass(with_worker, tmp_path):
    project = shutil.copytree(with_worker, tmp_path / "ledger")
    edit(project / "plans/start.plan", "healthy", "warms-up")
    edit(project / "plans/service.plan", "(?s)crash web.*crash postgres", "crash web")

    summary = run(project, "--calls", "web_client.create_nudge")

    assert summary.verdict == "inconclusive"
    assert "its job changed inbox after the trials" in summary.expectations[-1].measured


def test_the_worker_of_a_second_command_runs_and_needs_no_load_without_checks(
    with_worker, tmp_path
):
    shutil.copytree(with_worker, tmp_path, dirs_exist_ok=True)

    summary = run(tmp_path, "--calls", "web_client.create_nudge,web_client.create_nudge")

    assert findings(summary) == ['lost-update by web_client.create_nudge in "inbox"']
    assert "(on worker) update inbox" in repr(summary)
    assert not (tmp_path / "plans/service_load.plan").exists()
    assert "restart postgres" in (tmp_path / "plans/service.plan").read_text()


@pytest.mark.nightly
@pytest.mark.parametrize("mode", ["healthy", "ticks"])
def test_two_stacks_find_the_same_beside_a_slow_timer(with_worker, tmp_path, monkeypatch, mode):
    monkeypatch.setenv("PLANC_STACKS", "2")
    project = shutil.copytree(with_worker, tmp_path / "ledger")
    edit(project / "plans/start.plan", "healthy", mode)
    edit(project / "plans/service.plan", "(?s)crash web.*crash postgres", "")
    edit(project / "ledger.py", r"Timer\(1\.7", "Timer(9")
    edit(
        project / "ledger.py",
        r"update inbox set ticks = ticks \+ 1",
        "insert into refunds values (1)",
    )

    summary = run(project)

    assert findings(summary) == ['lost-update by web_client.create_nudge in "inbox"']
    assert summary.expectations[-1].data["stacks"] == 2


@pytest.mark.nightly
def test_a_limit_that_only_the_rows_show_is_tested(on_postgres, tmp_path):
    project = shutil.copytree(on_postgres, tmp_path / "ledger")
    edit(project / "plans/service_requests.plan", 'POST "/entries"', 'POST "/seats"')

    summary = run(project, "--calls", "web_client.create_entry,web_client.create_entry")

    assert findings(summary) == ['not-serial by web_client.create_entry in "entries"']
