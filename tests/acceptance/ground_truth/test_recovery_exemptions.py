"""Each exemption from recovery applies, is printed, and covers no more than its cause."""

from dataclasses import dataclass, replace

import pytest

from planc.cli.main import main
from planc_vocabulary import recovery_exemptions as table

from .recovery_cases import ROLES, WORKS_AGAIN, Case, cluster, has_not_recovered, report
from .runner import verdict_and_reason
from .test_after_faults import CRASH, POLL, jobs

pytestmark = pytest.mark.process

RUINED, UNWRITABLE = Case("breaks=all"), Case("breaks=write")
PAIR = Case("breaks=all", nodes=2)
"""Two nodes that exchange nothing. The crash of n1 ruins it."""
APP = Case("backend=reconnects", timeline="", db="breaks=all")
FAILOVER = Case("breaks=write leads=once", nodes=2, service=ROLES, targets="leader(store)")
QUEUE = Case(client='enqueue(v) POST "/enqueue/q" json { value: v }', mix="read 50%, enqueue 50%")
EMPTY_QUEUE = Case(client='dequeue() POST "/dequeue/q"', mix="read 50%, dequeue 50%")
EXPORTS = Case(client='export() POST "/export"', mix="read 40%, write 40%, export 20%")
PAGES = Case(
    client='page(k) GET "/page/{k}"\n  home() GET "/page"',
    mix="read 40%, write 30%, page 30%",
)
MORTAL = Case(nodes=2, service="mortal", client='quit() POST "/exit"')
RACE = Case("breaks=write race=30", timeline="", stress="on", after="expect ready(store)")
WITH_WORKER = RUINED.plus(
    others=cluster("worker", "", settings="depends on store"),
    client="reread(k) flow {\n call read(k)\n }",
)
"""Only a flow may wait for a worker, and the mix has none."""
LOGGED_OUT = UNWRITABLE.plus(traits="error=401", client="cookies")
EXIT = "at 3s call api.quit() on store.n2"
SECOND_CRASH = "at 4500ms crash store.n1 for 100ms"
CRASH_OF_N1 = "at 2s crash store.n1 for 500ms"
FULL_DISK = "at 2s fill disk of store.n1 for 1s"
FAILED_SYNCS = "at 1s fail fsync of store.{} for 500ms"
ALLOW_WRITES = 'allow outage of write on traffic "the lock stays"'


@dataclass(frozen=True)
class Example:
    exemption: table.Exemption
    excused: Case
    remark: str
    """`{line}` stands for the location of the cause."""
    cause: str
    """Words of the line that causes the exemption, if one does."""
    beyond: dict[str, Case]
    """Cases with the same cause or a similar one, and an outage that it does not explain."""


EXAMPLES = {
    "never healed": Example(
        table.NEVER_HEALED,
        APP.plus(timeline="at 2s crash db.n1 for good"),
        "recovery of store was not checked: {line} is not healed by the plan",
        "crash db.n1",
        {
            "another node": PAIR.plus(timeline="at 3s crash store.n2 for good"),
            "a worker": WITH_WORKER.plus(timeline="at 3s crash worker.n1 for good"),
            "until the block ends": APP.plus(timeline="at 2s crash db.n1"),
            "started again": replace(
                RUINED, timeline="at 2s crash store.n1 for good", after="start store.n1"
            ),
        },
    ),
    "damaged files": Example(
        table.DAMAGED_FILES,
        RUINED.plus(timeline='at 2200ms truncate "journal" of store.n1'),
        "recovery of store was not checked: {line} damages the files of n1",
        "truncate",
        {"another node": PAIR.plus(timeline='at 1s truncate "journal" of store.n2')},
    ),
    "sync in doubt": Example(
        table.SYNC_IN_DOUBT,
        replace(RUINED, timeline=FAILED_SYNCS.format("n1")),
        "recovery of store was not checked: n1 was not restarted after {line} failed its syncs",
        "fail fsync",
        {
            "another node": PAIR.plus(timeline=FAILED_SYNCS.format("n2")),
            "after a restart": RUINED.plus(timeline=FAILED_SYNCS.format("n1")),
            "a full disk": replace(UNWRITABLE, timeline=FULL_DISK),
        },
    ),
    "exited": Example(
        table.EXITED,
        MORTAL.plus(timeline=EXIT),
        "recovery of n2 was not checked: n2 has exited",
        "",
        {"another node": MORTAL.plus(traits="breaks=all", timeline=EXIT)},
    ),
    "allowed outage": Example(
        table.ALLOWED,
        UNWRITABLE.plus(after=ALLOW_WRITES),
        "recovery of `write` on store was not checked: "
        "the scenario says `allow outage of write on traffic`",
        "",
        {
            "another operation": RUINED.plus(after=ALLOW_WRITES),
            "a measure": UNWRITABLE.plus(after="expect availability of write after heal == 0%"),
            "a call": UNWRITABLE.plus(after='expect call api.write("a", 1) has latency < 1s'),
            "a page": RUINED.plus(
                after='expect http GET "{url(store.n1, http)}/status/503" has code == 503'
            ),
        },
    ),
    "restarted": Example(
        table.RESTARTED,
        RUINED.plus(traits="until=3", timeline=SECOND_CRASH),
        "recovery of store from an earlier fault was not checked: "
        "it still failed when {line} restarted n1",
        SECOND_CRASH,
        {"the later fault": RUINED.plus(timeline=SECOND_CRASH)},
    ),
    "never worked": Example(
        table.NEVER_WORKED,
        EXPORTS.plus(after="expect error rate of export == 100%"),
        "recovery of `export` on store was not checked: "
        "it never worked, or it also fails without a fault",
        "",
        {"another operation": EXPORTS.plus(traits="breaks=write")},
    ),
    "used up": Example(
        table.USED_UP,
        Case("key_quota=5 error=403"),
        "recovery of `write` on store was not checked: the load ends in the same refusal without",
        "",
        {
            "another operation": Case("key_quota=5 error=403 breaks=read"),
            "another error": Case("key_quota=5 write_error=403 breaks=read"),
        },
    ),
    "throttled": Example(
        table.THROTTLED,
        RACE.plus(traits="error=429"),
        "recovery of `write` on store was not checked: a limiter may punish the clumps",
        "",
        {"after a fault": UNWRITABLE.plus(traits="error=429")},
    ),
    "depends on the state": Example(
        table.DEPENDS_ON_STATE,
        EMPTY_QUEUE.plus(traits="breaks=dequeue error=hang"),
        "recovery of `dequeue` on store was not checked: "
        "it may block or be refused in a healthy service",
        "",
        {
            "it worked before": QUEUE.plus(traits="breaks=enqueue error=429"),
            "a server error": QUEUE.plus(traits="breaks=enqueue"),
            "conflicts and a stray error before": QUEUE.plus(
                traits="breaks=enqueue conflicts=2 noise=every:30"
            ),
            "all operations": QUEUE.plus(traits="breaks=all"),
            "another operation": replace(
                QUEUE, traits="breaks=enqueue,write", mix="read 40%, write 30%, enqueue 30%"
            ),
        },
    ),
    "finds nothing": Example(
        table.FINDS_NOTHING,
        PAGES.plus(traits="breaks=page error=404"),
        "was not checked: it now finds nothing, which shows a loss only to a check of the data",
        "",
        {
            "another status": PAGES.plus(traits="breaks=page"),
            "another operation": PAGES.plus(traits="breaks=page,write page_error=404"),
            "no arguments": replace(
                PAGES, traits="breaks=page error=404", mix="read 40%, write 30%, home 30%"
            ),
        },
    ),
    "follower": Example(
        table.FOLLOWER,
        FAILOVER,
        "recovery of `write` on store was not checked: n1 is no leader, and may refuse requests",
        "",
        {"still the leader": replace(FAILOVER, traits="breaks=write leads=always")},
    ),
}


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    return tmp_path_factory.mktemp("exemptions")


def test_each_exemption_has_an_example():
    """The simulator cannot run a test command. `test_unchecked_recovery` covers `no load`."""
    covered = {each.exemption for each in EXAMPLES.values()} | {table.NO_LOAD}

    assert set(table.EXEMPTIONS) - covered == {
        table.FAILS_WITHOUT_FAULT,
        table.NO_SESSION,
        table.RESULTS_EXPIRE,
    }


@pytest.mark.parametrize("example", EXAMPLES.values(), ids=EXAMPLES)
def test_an_exemption_applies_and_is_printed(project, example, capsys):
    case = example.excused

    summary = case.run(project).summary

    remark = example.remark.format(line=case.line_of(example.cause))
    assert summary.verdict == "passed", report(case, summary)
    used = (each for each in summary.excuses if each.name == example.exemption.name)
    assert any(remark in each.text for each in used), report(case, summary)
    main(["show", str(project / "plans/cell.plan")])
    assert f"exempts   {example.exemption.name}: " in capsys.readouterr().out


@pytest.mark.parametrize(
    "case",
    [
        pytest.param(case, id=f"{name}, {limit}")
        for name, example in EXAMPLES.items()
        for limit, case in example.beyond.items()
    ],
)
def test_an_exemption_is_no_wider_than_its_cause(project, case, capsys):
    summary = case.run(project).summary

    assert has_not_recovered(summary), report(case, summary)
    main(["show", str(project / "plans/cell.plan")])
    assert f"checks    {WORKS_AGAIN}: " in capsys.readouterr().out


UNTESTED = {
    "export": EXPORTS,
    "enqueue": QUEUE.plus(traits="breaks=enqueue error=429 noise=random:50"),
    "write": Case("key_quota=2 error=403", timeline="at 2s pause store.n1 for 1s"),
}


@pytest.mark.parametrize("operation", UNTESTED)
def test_what_worked_neither_before_nor_after_a_fault_needs_an_allow(project, operation):
    case, line = UNTESTED[operation], f"allow outage of {operation} on traffic"

    summary = case.run(project).summary
    allowed = case.plus(after=f'{line} "intended"').run(project).summary

    assert summary.verdict == "inconclusive", report(case, summary)
    assert "did not work reliably before the first fault" in summary.because
    assert any(line in text for each in summary.expectations for text in each.evidence)
    assert allowed.verdict == "passed", report(case, allowed)


def test_results_that_expire_excuse_only_the_interrupted_flows(tmp_path):
    verdict, said = verdict_and_reason(tmp_path, jobs(POLL, CRASH), "expires")
    lasting, _ = verdict_and_reason(tmp_path, jobs(POLL, CRASH), "forgets")

    assert verdict == "passed", said
    assert "recovery of the interrupted flows `convert` on store was not checked: its res" in said
    assert lasting == "failed"


def test_a_healthy_run_prints_no_exemption(project):
    case = Case(nodes=2).plus(timeline=SECOND_CRASH)

    summary = case.run(project).summary

    assert summary.verdict == "passed", report(case, summary)
    assert not summary.excuses, report(case, summary)


@pytest.mark.parametrize(
    "change",
    [{}, {"nodes": 2}, {"timeline": CRASH_OF_N1, "after": "restart store.n1"}],
    ids=["one node", "one of two nodes", "after the load"],
)
def test_an_outage_that_only_a_later_restart_cures_is_inconclusive(project, change):
    twice = RUINED.plus(traits="life=2", timeline="at 7s crash store.n1 for 100ms")
    case = replace(twice, length="8s", **change)

    summary = case.run(project).summary

    assert summary.verdict == "inconclusive", report(case, summary)
    assert "had restarted n1, so it may not recover by itself" in summary.because


@pytest.mark.parametrize(
    "case",
    [LOGGED_OUT, replace(LOGGED_OUT, timeline="", after="restart store.n1")],
    ids=["during the load", "after the load"],
)
def test_a_load_that_stays_logged_out_is_inconclusive(project, case):
    summary = case.run(project).summary

    assert summary.verdict == "inconclusive", report(case, summary)
    assert "whether a new login would help" in summary.because


@pytest.mark.parametrize(
    "case",
    [RUINED.plus(traits="error=401"), RUINED.plus(traits="read_error=401", client="cookies")],
    ids=["without cookies", "another operation"],
)
def test_a_missing_session_explains_no_other_error(project, case):
    summary = case.run(project).summary

    assert has_not_recovered(summary), report(case, summary)


def test_a_later_restart_does_not_excuse_errors_that_outlasted_the_bound(project):
    case = replace(RUINED, length="140s", load="clients 2\n rate 2/s")
    case = case.plus(traits="life=2", timeline="at 130s crash store.n1 for 100ms")

    summary = case.run(project).summary

    assert has_not_recovered(summary), report(case, summary)
    assert f"only after {case.line_of('at 130s')} had restarted n1" in summary.because


@pytest.mark.parametrize("traits", ["breaks=all", "breaks=all error=hang", "breaks=key"])
def test_a_failure_in_a_hunt_has_a_line_of_the_plan(project, traits):
    case = Case(traits, is_hunted=True)

    summary = case.run(project).summary

    assert has_not_recovered(summary), report(case, summary)
    lines = {each.line for each in summary.expectations if each.text == WORKS_AGAIN}
    assert lines <= {case.line_of("scenario"), case.line_of("tags"), case.line_of("run traffic")}


def test_another_node_does_not_answer_for_the_only_node_of_a_workload(project):
    case = replace(PAIR, targets="store.n1", after='call api.read("a") on store.n2')

    summary = case.run(project).summary

    assert has_not_recovered(summary), report(case, summary)
    assert "on n1 still ends with 500" in summary.because
