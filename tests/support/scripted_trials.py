"""The means to run a rule of the race judge on evidence that a test supplies."""

from collections import Counter

from planc_runtime.history import Outcome
from planc_runtime.interfaces.client import Reply
from planc_runtime.plan.location import SourceLocation
from planc_runtime.races.judge.case import Case
from planc_runtime.races.judge.knowledge import Knowledge
from planc_runtime.races.judge.stack_results import StackResults
from planc_runtime.races.record.answers import Acknowledgement
from planc_runtime.races.record.calls import CallOutline, Start, StudiedCall, Write
from planc_runtime.races.record.changes import Change
from planc_runtime.races.record.facts import References
from planc_runtime.races.record.runs import Run
from planc_runtime.races.record.trials import Method, Rank, Round, Subject, SubjectKind, Trial

TRIAL = Trial(Method.HOLD, Rank(Round.SECOND))


def json_reply(body=None, status=200):
    outcome = Outcome.OK if status < 400 else Outcome.FAIL
    return Reply(outcome, fields={"status": status, "json": body or {}})


def studied(name, position=0, **learned):
    """Return a call that has been answered with 200."""
    location, outline = SourceLocation("test_shop.py", position), CallOutline(name)
    entry = StudiedCall(position, location, outline, False, 0, position, **learned)
    entry.reply = json_reply()
    entry.acknowledgement = Acknowledgement.of(entry.reply)
    return entry


def run_of(*entries, change=None, replies=None):
    writes, start = tuple(map(Write, entries)), Start(0, is_fresh=False)
    replies = replies or [json_reply()] * len(writes)
    return Run(start, writes, replies, change or Change(), Counter(), (), (), 0.0, 0.0)


def case_with(*references, kind=SubjectKind.PAIR, is_confirmation=False):
    """Return the case of the writes of the last reference."""
    entries = tuple(each.entry for each in references[-1].writes) if references else ()
    case = Case(Knowledge(), StackResults(()), Subject(0, kind, entries), is_confirmation)
    case.known.add(References(0, references))
    return case


def judged(steps, meet):
    """Return the result of a rule, each of whose needs `meet` answers."""
    answer = None
    while True:
        try:
            need = steps.send(answer)
        except StopIteration as end:
            return end.value
        answer = meet(need)
