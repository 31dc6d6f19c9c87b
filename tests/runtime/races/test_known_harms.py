"""An `xfail` line of `explore together` accepts one kind of harm."""

import re
from dataclasses import replace
from math import inf
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from planc_runtime.databases.contents import TableRows
from planc_runtime.plan.statements.overlaps import CallRule
from planc_runtime.races.explain import finding_text
from planc_runtime.races.explain.finding_text import headline, question
from planc_runtime.races.judge.accounting import Gap
from planc_runtime.races.judge.alarms import Advisory, Alarm, findings_among
from planc_runtime.races.judge.conclusion import Conclusion, JudgedStack
from planc_runtime.races.judge.discrepancies import Discrepancy
from planc_runtime.races.judge.stack_judge import StackJudge
from planc_runtime.races.record.answers import in_order, leaves_of
from planc_runtime.races.record.calls import CallOutline
from planc_runtime.races.record.changes import Aspect, Place
from planc_runtime.races.record.entries import BlockFacts, StackHeading
from planc_runtime.races.record.trials import Method, Trial
from planc_runtime.races.stack.table_comparison import change_between
from planc_vocabulary.overlaps import ADVISORY, UNTESTED, Harm

VOTE = SimpleNamespace(call=CallOutline("api.vote"), statements=[])
TWICE, LOST = (
    Alarm(harm, VOTE, Trial(Method.HOLD, (0, 0)), None, [Place(Aspect.ADDED, "votes")], {})
    for harm in (Harm.DUPLICATE, Harm.LOST_UPDATE)
)


def test_two_harms_with_one_cause_are_one_finding():
    assert findings_among([TWICE, LOST], []) == [(TWICE, None)]


def test_a_known_harm_hides_no_other_kind_in_its_table():
    line = SimpleNamespace(harm=Harm.DUPLICATE, call="api.vote", table="votes")

    assert findings_among([TWICE, LOST], [line]) == [(LOST, None), (TWICE, line)]


def test_a_harm_of_unknown_weight_is_undecided_until_a_line_names_it():
    run = SimpleNamespace(writes=[SimpleNamespace(entry=VOTE)])
    alarm = replace(LOST, kind=Harm.UNFINISHED_WRITE, run=run)
    allows, forbids = (CallRule(each, "api.vote", "votes") for each in (alarm.kind, ADVISORY))

    assert alarm.is_undecided
    assert alarm.without_allowed([allows]) is None
    assert not replace(alarm, is_forbidden=alarm.is_forbidden_by([forbids])).is_undecided
    assert findings_among([alarm, LOST], []) == [(LOST, None)]


def after_crash(kind, tables, *, is_acknowledged=False):
    entry = SimpleNamespace(**vars(VOTE), acknowledgement=SimpleNamespace(matches=bool))
    run = SimpleNamespace(writes=[SimpleNamespace(entry=entry)], replies=[is_acknowledged])
    places = [Place(Aspect.ADDED, table) for table in tables]
    return Alarm(kind, entry, Trial(Method.CRASH, (0, 0)), run, places, {})


def test_a_known_harm_after_an_error_hides_none_after_a_success():
    refused = after_crash(Harm.LOST_DATA, ["votes"])
    acknowledged = after_crash(Harm.LOST_JOB, ["votes"], is_acknowledged=True)
    line = SimpleNamespace(harm=Harm.LOST_DATA, call="api.vote", table="votes")

    assert findings_among([refused, acknowledged], [line]) == [
        (acknowledged, None),
        (refused, line),
    ]


def test_one_printed_line_allows_all_that_a_finding_stands_for():
    first = after_crash(Harm.UNFINISHED_WRITE, ["votes", "polls"])
    wider = after_crash(Harm.UNFINISHED_WRITE, ["votes", "badges"])
    other_kind = after_crash(Harm.REPEATED_EFFECT, ["polls"])
    alarms = [first, wider, other_kind]
    rules = [CallRule(Harm.UNFINISHED_WRITE, "api.vote", None)]

    assert findings_among(alarms, []) == [(first, None)]
    assert re.findall("`(allow .*?)`", question(first, alarms)) == [
        'allow unfinished-write by api.vote "REASON"'
    ]
    assert [each.without_allowed(rules) for each in (first, wider)] == [None, None]
    assert other_kind.is_accepted_with(first, rules)


@pytest.mark.parametrize(
    "other",
    [
        pytest.param(after_crash(Harm.LOST_DATA, ["votes"]), id="a certain harm"),
        pytest.param(after_crash(Harm.LOST_JOB, ["votes"], is_acknowledged=True), id="a success"),
        pytest.param(after_crash(Harm.REPEATED_EFFECT, ["votes", "mail"]), id="a further table"),
    ],
)
def test_a_line_allows_no_other_weakness(other):
    allowed = after_crash(Harm.UNFINISHED_WRITE, ["votes"])

    assert 'by api.vote in "votes" "REASON"' in question(allowed, [allowed])
    assert not other.is_accepted_with(allowed, [CallRule(allowed.kind, "api.vote", "votes")])


def test_a_known_harm_excuses_no_unconfirmed_one_of_another_kind():
    line = SimpleNamespace(harm=Harm.DUPLICATE, call="api.vote", table="votes")
    judge = StackJudge()
    judge.results.report(TWICE)
    judge.results.tally.unconfirmed = [TWICE, LOST]

    conclusion = Conclusion(BlockFacts(None, known=[line]), [JudgedStack(StackHeading(1), judge)])

    assert [each.kind for each in conclusion.unconfirmed] == [Harm.LOST_UPDATE]


def test_a_response_that_was_wrong_once_is_named():
    read = Mock(**{"call.name": "api.results"})
    once = after_crash(Advisory.NOT_RECURRING, [])
    discrepancy = Discrepancy(read, None, (), [], [])

    assert "the response of api.vote was wrong once" in headline(once)
    for alarm in (replace(once, discrepancy=discrepancy), replace(once, broken={read: None})):
        assert "the response of api.results was wrong once" in headline(alarm)


@pytest.mark.parametrize(
    ("seconds_left", "is_cached", "words"),
    [
        (594.2, False, ["for up to 594 s more", "cache"]),
        (inf, False, ["without an expiry", "cache"]),
        (None, True, ["cache"]),
        (None, False, []),
    ],
)
def test_a_stale_read_names_only_a_cache_that_was_seen(seconds_left, is_cached, words, monkeypatch):
    monkeypatch.setattr(finding_text, "exchange_of", lambda _: Mock(request="GET /votes"))
    discrepancy = Discrepancy(
        Mock(is_cached=is_cached), None, ("count",), ["1"], ["2"], seconds_left
    )
    alarm = replace(
        LOST,
        kind=Harm.STALE_READ,
        run=Mock(writes=(), replies=()),
        places=(),
        discrepancy=discrepancy,
    )

    _field, _in_series, _now, *advice = finding_text.rows(alarm)

    assert len(advice) == len(words)
    assert all(word in line for word, line in zip(words, advice, strict=True))
    assert not alarm.is_undecided


def test_evidence_shows_a_list_as_it_is_stored_from_its_first_difference():
    def run_that_leaves(*last):
        before, after = (
            {"lists": TableRows(("id",), [{"id": 1, "states": ["VALID"] * 6 + [*each]}])}
            for each in (["VALID", "VALID"], last)
        )
        return Mock(change=change_between(before, after), writes=(), replies=())

    references = {"A, then B": run_that_leaves("SUSPENDED", "GONE")}
    place = Place(Aspect.CELL, "lists", "id = 1", "states")
    alarm = replace(
        LOST, run=run_that_leaves("VALID", "GONE"), references=references, places=[place]
    )

    _row, in_series, now, _remedy = finding_text.rows(replace(alarm, culprit=Mock(statements=())))

    assert in_series.endswith(""""VALID", "SUSPENDED", "GONE"]'""")
    assert now.endswith(""""VALID", "VALID", "GONE"]'""")
    assert in_order(leaves_of(Mock(last_step=None, fields={"json": [3, 9, 4]}))["*",]) == [*"394"]


@pytest.mark.parametrize(("table", "accepts"), [("votes", True), ("polls", False), (None, False)])
def test_a_line_for_the_table_of_an_untested_job_may_name_another_call(table, accepts):
    line = SimpleNamespace(subject=UNTESTED, call="api.open", table=table)
    gap = Gap("api.vote", "", tables=["votes"])

    assert gap._replace(job_of=["api.vote"]).is_accepted_by([line]) == accepts
    assert not gap.is_accepted_by([line])


@pytest.mark.parametrize(("calls", "accepts"), [(["find"], False), (["vote", "find"], True)])
def test_a_line_for_a_later_call_accepts_no_job_of_an_earlier_one(calls, accepts):
    lines = [SimpleNamespace(subject=UNTESTED, call=call, table=None) for call in calls]
    gap = Gap("find", "", tables=["votes"], job_of=["vote", "find"])

    assert gap.is_accepted_by(lines) == accepts
