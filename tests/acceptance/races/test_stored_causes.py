"""Stored findings have one cause if the same statements have raced, whatever their calls are."""

from dataclasses import replace

import pytest

from planc_runtime.races.explain.results import results_of
from planc_runtime.races.judge.causes import cause_of
from planc_runtime.races.record.answers import is_broken
from planc_vocabulary.overlaps import Harm
from planc_vocabulary.result_kinds import CAUSE

from .corpus import store

BUG = "a_bug_keeps_its_findings_"
EACH_BUG = "each_bug_is_one_finding_"


def alarms_of(name):
    return [each.alarm for block in store.conclusions(name) for each in block.findings]


def with_sql(alarm, edit):
    return replace(alarm, order=[(lane, edit(lane, each)) for lane, each in alarm.order])


@pytest.mark.parametrize("kind", ["whole_row", "partial_refund"])
def test_two_calls_or_two_harms_of_one_race_have_one_cause(kind):
    [conclusion] = store.conclusions(f"{BUG}locks_links_and_caches_{kind}")
    first, second, *_ = (each.claim.verdict for each in results_of(conclusion))

    assert first.measured != second.measured
    assert first.data[CAUSE] == second.data[CAUSE]


@pytest.mark.parametrize("database", ["postgres", "mariadb"])
def test_different_bugs_in_one_table_have_different_causes(database):
    causes = list(filter(None, map(cause_of, alarms_of(EACH_BUG + database))))

    assert len(set(causes)) == len(causes) >= 5


def test_statements_without_a_text_show_no_cause():
    assert set(map(cause_of, alarms_of(EACH_BUG + "sqlite"))) == {None}


def test_the_literals_of_a_statement_are_no_part_of_a_cause_but_its_operators_are():
    [alarm] = alarms_of(f"{BUG}effects_and_half_writes_mutex")

    def cause(condition):
        return cause_of(with_sql(alarm, lambda _, e: replace(e, sql=f"{e.sql} and {condition}")))

    assert cause("a = 'x' + 1") == cause("a = 'y' + 22") != cause("a = 'x' - 1")


def test_the_cause_of_a_server_error_is_the_statement_that_has_failed_in_its_call():
    [alarm] = (e for e in alarms_of(EACH_BUG + "postgres") if e.kind is Harm.SERVER_ERROR)
    broken = [*map(is_broken, alarm.run.replies)].index(True)
    insert = next(each for _, each in alarm.order if each.changes)

    def cause(lane, sql):
        sound = with_sql(alarm, lambda _, each: replace(each, has_failed=False))
        failed = replace(insert, sql=sql, has_failed=True)
        return cause_of(replace(sound, order=[*sound.order, (lane, failed)]))

    assert cause(broken, "insert into a values (1)") == cause(broken, "insert into a values (2)")
    assert cause(broken, "insert into a values (1)") != cause(broken, "insert into b values (1)")
    assert cause(1 - broken, "insert into a values (1)") is None
