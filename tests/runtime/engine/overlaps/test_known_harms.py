"""An `xfail` line of `explore together` accepts one kind of harm."""

import re
from collections import Counter
from dataclasses import replace
from math import inf
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from planc_runtime.optional.overlaps import finding_text
from planc_runtime.optional.overlaps.accounting import Gap
from planc_runtime.optional.overlaps.changes import Aspect, Place
from planc_runtime.optional.overlaps.conclusion import Conclusion
from planc_runtime.optional.overlaps.excused import excuses_of
from planc_runtime.optional.overlaps.finding_text import headline, question
from planc_runtime.optional.overlaps.job_finder import JobFinder
from planc_runtime.optional.overlaps.trials import (
    Advisory,
    Alarm,
    Excusal,
    Excuse,
    Method,
    Tally,
    Trial,
    findings_among,
)
from planc_runtime.optional.overlaps.views import Telltale
from planc_runtime.plan.overlaps import CallRule
from planc_vocabulary.overlaps import ADVISORY, UNTESTED, Harm

VOTE = SimpleNamespace(call=SimpleNamespace(name="api.vote"), statements=[])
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


def test_the_printed_lines_allow_all_that_a_finding_stands_for():
    first = after_crash(Harm.UNFINISHED_WRITE, ["votes", "polls"])
    wider = after_crash(Harm.UNFINISHED_WRITE, ["votes", "badges"])
    other_kind = after_crash(Harm.REPEATED_EFFECT, ["polls"])
    alarms = [first, wider, other_kind]

    printed = re.findall(r'allow (\S+) by (\S+) in "(\w+)"', question(first, alarms))

    assert not wider.adds_nothing_to([first])
    assert first.adds_nothing_to(alarms)
    assert findings_among(alarms, []) == [(first, None)]
    assert [e.without_allowed([CallRule(*line) for line in printed]) for e in alarms] == [None] * 3


def test_a_double_click_is_printed_with_the_line_that_makes_it_fail():
    click = after_crash(Excuse.DOUBLE_CLICK, [], is_acknowledged=True)

    [excused] = excuses_of(Tally(excused=[Excusal(click.kind, "api.vote", [])] * 2))

    assert (excused.name, excused.count, click.fails) == ("double click", 2, False)
    assert excused.text.endswith("expect no advisory by api.vote")
    assert click.is_forbidden_by([CallRule(ADVISORY, "api.vote", None)])


def test_a_known_harm_excuses_no_unconfirmed_one_of_another_kind(monkeypatch):
    monkeypatch.setattr(Conclusion, "_replay", lambda *_: "")
    line = SimpleNamespace(harm=Harm.DUPLICATE, call="api.vote", table="votes")
    search = SimpleNamespace(
        alarms=[TWICE],
        tally=Tally(done=Counter([Method.HOLD]), unconfirmed=[TWICE, LOST]),
        runner=SimpleNamespace(
            session=SimpleNamespace(writes=[VOTE], entries={}, job_finder=JobFinder(None))
        ),
    )

    block, workers = SimpleNamespace(known=[line], incidents=()), SimpleNamespace(late=())
    [(alarm, doubt)] = Conclusion(None, None, block, search, workers, None)._differences()

    assert alarm is LOST
    assert "lost-update by api.vote" in doubt


def test_a_response_that_was_wrong_once_is_named():
    read = Mock(**{"call.name": "api.results"})
    once = after_crash(Advisory.NOT_RECURRING, [])
    telltale = Telltale(read, None, (), [], [])

    assert "the response of api.vote was wrong once" in headline(once)
    for alarm in (replace(once, telltale=telltale), replace(once, broken={read: None})):
        assert "the response of api.results was wrong once" in headline(alarm)


@pytest.mark.parametrize(
    ("seconds_left", "words"),
    [(594.2, "for another 594 s"), (inf, "without an expiry"), (None, "watched it for at least")],
)
def test_a_stale_read_says_how_long_it_stays(seconds_left, words, monkeypatch):
    monkeypatch.setattr(finding_text, "exchange_of", lambda _: Mock(request="GET /votes"))
    telltale = Telltale(VOTE, None, ("count",), ["1"], ["2"], seconds_left)
    alarm = replace(LOST, kind=Harm.STALE_READ, places=(), telltale=telltale)

    *_, lifetime, _remedy = finding_text.rows(alarm)

    assert words in lifetime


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
