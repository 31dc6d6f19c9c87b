"""The reads after an incident are compared before other writes can change their cache."""

from planc_runtime.races.judge.incidents import judge_incident
from planc_runtime.races.record.attempts import Attempt, Scene
from planc_runtime.races.record.calls import Write
from planc_runtime.races.record.changes import Aspect, Change, Place
from planc_runtime.races.record.facts import SessionState, ViewInSeries
from planc_runtime.races.record.needs import Alone, Perform, Read, ReadInSeries
from planc_runtime.races.record.trials import BlockIncident, Method, Rank, Round, SubjectKind, Trial
from planc_vocabulary.overlaps import Harm, Incident
from support.scripted_trials import case_with, json_reply, judged, run_of, studied


def test_the_other_writes_follow_the_comparison_and_their_failure_counts():
    write, other, read = studied("api.sell"), studied("api.buy", 1), studied("api.show", 2)
    read.reply, sale = json_reply({"sold": 1}), Change({Place(Aspect.ADDED, "sales"): 1})
    case = case_with(whole := run_of(write, change=sale), kind=SubjectKind.INCIDENT)
    case.known.add(SessionState(reads=[read]))
    incident = BlockIncident(0, Incident.RESTART, "restart db", ("db",))
    trial, steps = Trial(Method.INCIDENT, Rank(Round.INCIDENTS), incident=incident), []

    def meet(need):
        case.known.now += 1
        match need:
            case Perform():
                return Attempt(whole, scene=Scene(other_writes=[run_of(other, change=sale)]))
            case Read():
                return {read: read.reply}
            case ReadInSeries(start, order):
                steps.append("compare")
                case.known.add(ViewInSeries(0, start, order, {read: read.reply}))
            case Alone(write=Write(entry)) if entry is other:
                steps.append("other write")
                return run_of(other, replies=[json_reply(status=500)])
            case Alone():
                return whole
        return None

    [alarm] = judged(judge_incident(case, trial), meet)

    assert list(dict.fromkeys(steps)) == ["compare", "other write"]
    assert (alarm.kind, alarm.culprit) == (Harm.NO_RECOVERY, other)
