"""`mutually-exclusive` passes across a restart only if a forgotten lock would have shown."""

from dataclasses import replace

import pytest

from planc_runtime.checkers.durability_coverage_check import Fault
from planc_runtime.engine.judge.fault_evidence import holds_across
from planc_runtime.history import History, Operation, Outcome, Result, Verdict
from planc_runtime.interfaces.reply_class import ReplyClass

CRASH = Fault("crash n1", 2.0, 4.0, ["n1"], restarts=True)


def call(verb, owner, at, reply=ReplyClass.OK, *, lock="a", ttl=(), node="n1"):
    outcome = Outcome.OK if reply is ReplyClass.OK else Outcome.FAIL
    operation = Operation(int(10 * at), 0, verb, (lock, owner, *ttl), at, at, at + 0.1, outcome)
    operation.error_class, operation.node = reply, node
    return operation


def refusal(at, owner="bob", **options):
    return call("acquire", owner, at, ReplyClass.REJECTED, **options)


def unclear(node):
    operation = call("acquire", "eve", 5.5, ReplyClass.ERROR, node=node)
    operation.outcome = Outcome.UNKNOWN
    return [refusal(5, lock="b"), operation, refusal(6)]


def verdict(*operations):
    passed = Verdict(Result.PASSED, "")
    return holds_across("mutually-exclusive", passed, History(list(operations)), [CRASH])


BLOCKED = call("acquire", "bob", 6, ReplyClass.TIMEOUT)
BLOCKED.outcome, BLOCKED.completed = Outcome.UNKNOWN, 7.0
CASES = {
    "refused afterwards": ([refusal(5)], True),
    "refused by a survivor": ([refusal(3, node="n2")], True),
    "blocked by a node that serves": ([refusal(5, lock="b"), BLOCKED], True),
    "a node that hangs": ([BLOCKED], False),
    "refused while the node stops": ([refusal(2.1)], False),
    "perhaps taken again": (unclear("n1"), False),
    "turned away by a follower": (unclear("n2"), True),
    "another lock": ([refusal(5, lock="b")], False),
    "taken again by its holder": ([call("acquire", "ann", 5), refusal(6)], False),
    "granted beside its release": (
        [call("acquire", "bob", 5), call("release", "ann", 5.05)],
        False,
    ),
    "not released": ([call("release", "ann", 3, ReplyClass.CONNECTION_REFUSED), refusal(5)], True),
}


@pytest.mark.parametrize(("later", "passes"), CASES.values(), ids=CASES)
def test_another_owner_must_ask_for_a_lock_from_before_the_restart(later, passes):
    expected = Result.PASSED if passes else Result.INCONCLUSIVE
    assert verdict(call("acquire", "ann", 1), *later).result is expected


def test_only_a_lease_that_ends_in_the_outage_is_excused():
    short, long = (
        verdict(call("acquire", "ann", 1, ttl=[seconds]), refusal(5, lock="b"))
        for seconds in (2, 60)
    )

    assert (short.result, long.result) == (Result.PASSED, Result.INCONCLUSIVE)
    assert "too short" in short.remarks[0]


def test_a_crash_before_any_lock_tests_nothing():
    later = History([call("acquire", "ann", 5), refusal(6)])

    def result(fault):
        return holds_across("mutually-exclusive", Verdict(Result.PASSED, ""), later, [fault]).result

    assert result(replace(CRASH, crashes=True)) is Result.INCONCLUSIVE
    assert result(CRASH) is Result.PASSED
