"""Tests that an account says only what the record of its run shows."""

from dataclasses import replace

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.checkers.account.builder import with_account
from planc_runtime.checkers.account.replicas import find_write, replicas_of
from planc_runtime.history import History, Verdict
from planc_runtime.interfaces.exchange import Exchange, Origin
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.report.error_tables import error_tables
from planc_runtime.report.node_role_timeline import Lane, ScenarioEvents, Segment
from planc_runtime.results.account_rows import replica_rows
from planc_runtime.results.failure_text import story_rows
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.story_builder import story_of
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary, WorkloadSummary
from planc_vocabulary.phrases import CutLists, first_few
from planc_vocabulary.result_kinds import PERIOD
from planc_vocabulary.rolled_back import FileChange, RolledBack, describe_changes
from support.histories import history, op

CRASH = FaultSummary(name="crash n1", kind="crash", start=5, end=6, hold=InjectionStatus.INSTALLED)


def judged(name: str, made: History) -> Verdict:
    return with_account(name, HISTORY_CHECKS[name](made, options={}, budget=Budget()), made)


def fault_rows(**fields: object) -> list[str]:
    failure = ExpectationSummary(line="a.plan:1", text="expect x", result="failed", **fields)
    return [row.text for row in story_rows(story_of(failure, [CRASH])) if row.label == "fault"]


def rows_of_losses(*times: float) -> list[str]:
    adds = (op(0, "add", "s", number, at=(at, at + 0.1)) for number, at in enumerate(times))
    made = history(
        op(0, "add", "s", "kept", at=(0, 1)),
        *adds,
        op(1, "final_read", "s", at=(20, 21), value=["kept"]),
    )
    return fault_rows(witness=judged("no-acknowledged-write-lost", made).witness)


def test_lost_writes_that_met_no_fault_are_counted() -> None:
    assert rows_of_losses(3, 4, 10, 11, 12)[0].startswith("3 of 5 lost writes met no fault")
    assert "met no fault" not in "".join(rows_of_losses(3, 4, 5.5))


def test_a_fault_long_before_a_symptom_is_not_blamed() -> None:
    assert "may need no fault" in fault_rows(data={PERIOD: [10, 11]})[0]
    assert fault_rows(data={PERIOD: [5.5, 11]}) == ["crash n1 from 5.000 to 6.000 s"]


def test_an_old_answer_is_not_shown_as_final() -> None:
    made = history(
        op(0, "write", "x", 1, at=(0, 1), node="n1"),
        op(0, "write", "x", 2, at=(2, 3), node="n1"),
        op(1, "read", "x", at=(4, 5), value=1, node="n2"),
        op(1, "read", "x", at=(6, 7), value=1, node="n3"),
        op(2, "final_read", "x", at=(8, 9), value=1, node="n1"),
    )
    witness = judged("linearizable", made).witness
    replicas = replicas_of(*find_write(witness, made), witness.read_at, ["n1", "n2"])
    assert [text for _, text in replica_rows(replace(witness, replicas=replicas))] == [
        "lost on every node that answered the final reads, which is n1",
        "n1 returns 1; n2 gave no answer of its own to the final reads; "
        "n2 had returned 1 at 4.000 s",
    ]


def test_a_fault_meets_the_role_that_its_target_took_at_that_moment() -> None:
    def role(following: str, **fields: object) -> str | None:
        lane = Lane("n1", segments=[Segment(0, 5, "follower"), Segment(5, 9, following)])
        return ScenarioEvents(9, [lane]).role_under(CRASH.model_copy(update=fields), "n1")

    assert role("down") == "follower"
    assert role("down", leaders=["n1"]) == "leader"
    assert role("candidate") == "candidate"


def test_the_errors_of_the_load_add_up_without_those_of_planc() -> None:
    load = WorkloadSummary(name="w", operations=450, ok=355, fail=71, unknown=24, unsent=70)
    errors = [
        Exchange("GET /a", "421", count=12, origin=Origin.PLANC),
        Exchange("GET /b", "421", origin=Origin.LOAD),
        Exchange("GET /c", "timeout", count=22, origin=Origin.LOAD),
    ]
    of_load, own = error_tables(ScenarioSummary.model_construct(workloads=[load], errors=errors))
    assert (of_load.total, own.total) == (71 + 24, 12)
    assert [count for count, _ in of_load.others] == [70, 2]


def test_a_list_hides_no_single_entry_and_keeps_those_that_it_cuts() -> None:
    with (cut := CutLists()).collecting():
        assert first_few("abc", 2) == "a, b, c"
        assert first_few("abcd", 2) == "a, b and 2 more"
    first_few("wxyz", 2)
    assert cut.whole == {"a, b and 2 more": "a, b, c, d"}


def test_a_rename_leads_a_long_list_of_rolled_back_changes() -> None:
    caches = [RolledBack(f"cache-{number}", FileChange.CREATED) for number in range(9)]
    changes = [*caches, RolledBack("plan", FileChange.RENAMED, "plan.tmp")]
    assert describe_changes(changes).startswith("the rename of plan.tmp to plan, ")
    assert "cache-8" in describe_changes(changes, is_whole=True)
