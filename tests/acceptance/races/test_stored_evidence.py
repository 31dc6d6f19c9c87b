"""The evidence of each stored finding shows its cause, and the counts of a block agree."""

import re
from collections import Counter
from dataclasses import replace

import pytest

from planc_runtime.history.operation_kinds import STOPPED_AT
from planc_runtime.races.explain.damaged_rows import worst_first
from planc_runtime.races.explain.finding_text import headline, other_evidence, target
from planc_runtime.races.explain.remedies import remedy_for
from planc_runtime.races.explain.results import results_of
from planc_runtime.races.explain.statement_order import Role, short_steps, whole_steps
from planc_runtime.races.record.changes import Aspect, Change, Place
from planc_runtime.races.record.flow_requests import FlowReply, FlowRequest
from planc_runtime.races.record.sql_traces import mentions
from planc_runtime.results.times_of_interest import FURTHER_STACK
from planc_vocabulary.overlaps import Harm

from .corpus import store

BUG = "a_bug_keeps_its_findings_"


def alarm_of(name):
    [conclusion] = store.conclusions(name)
    return conclusion.findings[0].alarm


@pytest.mark.parametrize("name", [each for each in store.names() if "healthy" not in each])
def test_the_terminal_has_the_damaging_write_of_each_call(name):
    alarms = [each.alarm for block in store.conclusions(name) for each in block.findings]

    for alarm in filter(lambda each: each.places, alarms):
        table = worst_first(alarm)[0].table
        writers = {lane for lane, e in alarm.order if e.changes and mentions(e, [table])}
        shown = {each.lane for each in short_steps(alarm) if "write" in each.role}
        assert shown >= writers or worst_first(alarm)[0].aspect is Aspect.SENT
        marked = [(e.lane, e.role) for e in whole_steps(alarm) if e.role is not None]
        assert marked == [(each.lane, each.role) for each in short_steps(alarm)]


@pytest.mark.parametrize("kind", ["mutex", "charge_twice"])
def test_a_race_is_a_read_a_hold_and_an_overtaking_write(kind):
    steps = short_steps(alarm_of(f"{BUG}effects_and_half_writes_{kind}"))

    assert [(each.lane, each.role) for each in steps if each.role][:3] == [
        (0, Role.READ),
        (0, Role.DISTURBANCE),
        (1, Role.OVERTAKING_WRITE),
    ]


def test_a_marked_statement_is_whole_in_the_report():
    alarm = alarm_of(f"{BUG}effects_and_half_writes_mutex")
    columns = ", ".join(f"members.column_{number}" for number in range(99))
    order = [
        (lane, replace(each, sql=each.sql.replace("select points", f"select {columns}")))
        for lane, each in alarm.order
    ]

    [read] = (each for each in whole_steps(replace(alarm, order=order)) if each.role is Role.READ)

    assert read.text.startswith(f"select {columns} from members")


@pytest.mark.parametrize("counterparts", [(), [Place(Aspect.CELL, "carts", "id = 1", "items")]])
def test_a_wrong_row_comes_before_a_counter(counterparts):
    alarm = alarm_of(f"{BUG}effects_and_half_writes_mutex")
    counter, rows = alarm.places[0], Place(Aspect.ADDED, "orders")

    alarm = replace(alarm, kind=Harm.NOT_SERIAL, places=[counter, rows], counterparts=counterparts)

    assert "overlap, the table orders is as after" in headline(alarm)
    assert target(alarm).endswith('in "orders"')


def test_the_last_change_of_each_call_is_marked():
    [conclusion] = store.conclusions("each_bug_is_one_finding_postgres")
    alarm = next(each.alarm for each in conclusion.findings if each.alarm.tables == ["notes"])

    writes = [(e.lane, e.text.split()[0]) for e in short_steps(alarm) if "write" in e.role]

    assert writes == [(1, "delete"), (1, "insert"), (0, "delete"), (0, "insert")]


def test_an_index_is_no_remedy_if_each_table_alone_is_as_in_series():
    alarm = alarm_of(f"{BUG}effects_and_half_writes_stated_total")

    assert "index" not in remedy_for(alarm)
    assert "index" in remedy_for(replace(alarm, counterparts=()))


def test_a_form_that_has_not_reached_its_write_says_so():
    alarm = alarm_of(f"{BUG}effects_and_half_writes_mutex")
    first, second = alarm.run.replies
    stopped = replace(alarm.run, replies=[first, replace(second, extra={STOPPED_AT: 0})])

    added = {*other_evidence(replace(alarm, run=stopped))} - {*other_evidence(alarm)}

    assert added == {f"{alarm.calls[1]} has stopped at this request, which is its first"}


def test_a_flow_that_sends_no_write_in_series_is_not_called_refused():
    alarm = alarm_of(f"{BUG}limits_and_duplicates_cancel_ship")

    def as_flows(run, silent=None):
        sent = ([] if lane == silent else [FlowRequest("post", ())] for lane in (0, 1))
        return replace(run, replies=list(map(FlowReply.of, run.replies, sent, strict=True)))

    def in_series(*silent):
        runs = zip(alarm.references.items(), silent, strict=True)
        references = {name: as_flows(run, lane) for (name, run), lane in runs}
        flows = replace(alarm, run=as_flows(alarm.run), references=references)
        return headline(flows).partition("in series the second ")[2]

    assert in_series(None, None) == "is refused"
    assert in_series(1, 0) == "stops before it sends its write"
    assert in_series(1, None) == "is refused or stops before it sends its write"


def test_own_columns_are_a_remedy_only_if_one_call_does_not_change_the_lost_one():
    alarm = alarm_of(f"{BUG}effects_and_half_writes_mutex")
    first, second = alarm.run.writes
    other = second._replace(entry=replace(second.entry, change=Change()))

    assert remedy_for(alarm) == "read the row with FOR UPDATE"
    assert "own columns" in remedy_for(
        replace(alarm, run=replace(alarm.run, writes=[first, other]))
    )


def test_the_held_call_overtakes_nothing():
    alarm = alarm_of(f"{BUG}effects_and_half_writes_mutex")
    held = next(each for lane, each in alarm.order if lane == 1)

    roles = {each.role for each in short_steps(replace(alarm, held=held))}

    assert Role.OVERTAKING_WRITE not in roles


def test_a_call_that_is_not_stored_names_the_table_that_only_the_other_has_changed():
    alarm = alarm_of(f"{BUG}effects_and_half_writes_mutex")
    write = next(each for _, each in alarm.order if each.changes)
    order = [*alarm.order, (0, replace(write, sql="insert into votes values (1)"))]
    places = [*alarm.places, Place(Aspect.ADDED, "votes")]

    alarm = replace(alarm, kind=Harm.WRONG_ANSWER, order=order, places=places)

    assert headline(alarm).endswith("only one is stored in votes")
    assert target(alarm).endswith('in "votes"')


def test_a_durable_commit_is_no_remedy_for_a_write_whose_commit_has_lasted():
    alarm = alarm_of("an_incident_that_breaks_the_job_of_another_write_fails")
    stored = alarm_of(f"{BUG}effects_and_half_writes_mutex").run.change

    def remedy(change):
        run = replace(alarm.run, change=change)
        return remedy_for(replace(alarm, kind=Harm.PARTIAL_WRITE, run=run))

    assert "durable" in remedy(Change())
    assert "outbox" in remedy(stored)


def test_the_trials_left_out_are_those_of_the_table():
    [conclusion] = store.conclusions(f"{BUG}cache_refilled")
    *_, (_, claim, _) = results_of(conclusion)
    table = Counter(each["result"] for each in claim.verdict.data["trial_list"])

    counts = re.findall(r"tries (\d+) of (\d+) trials", "\n".join(claim.verdict.remarks))

    assert counts == [(str(table["left out"]), str(table.total()))]
    needless = f"not needed: {table['not needed']} of {table.total()} trials"
    assert any(each.startswith(needless) for each in claim.verdict.remarks)


def test_a_finding_has_a_time_on_the_timeline_or_names_the_logs_of_its_stack():
    [conclusion] = store.conclusions(
        "two_stacks_run_the_trials_of_one_and_find_the_same_postgres.2"
    )
    races = (each.claim.verdict.data for each in results_of(conclusion))

    places = {
        ("violated_at" in data, "stack-2" in data.get(FURTHER_STACK, ()))
        for data in races
        if "roles" in data
    }

    assert places == {(True, False), (False, True)}


def test_two_stacks_make_each_remark_once():
    [conclusion] = store.conclusions(
        "two_stacks_run_the_trials_of_one_and_find_the_same_postgres.2"
    )
    *_, (_, claim, _) = results_of(conclusion)
    beginnings = [each.partition(":")[0] for each in claim.verdict.remarks]

    assert len(conclusion.accounts) == 2
    assert beginnings.count("not compared, because they differ between equal runs") == 1
