"""The columnar buffer, whose operations can be materialized at any time."""

import pickle

from hypothesis import given
from hypothesis import strategies as st

from planc_runtime.history.columnar_buffer import Completion, Invocation
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation, Outcome

STEPS = st.lists(st.sampled_from(["begin", "end", "object", "look"]), max_size=30)


def recorded(steps: list[str], *, looks: bool) -> list[Operation]:
    """Record operations step by step, always completing the oldest pending one first."""
    history, still_open = History(), []
    for moment, step in enumerate(steps):
        match step:
            case "begin":
                text = Invocation("write", "w")
                args = (f"w-{moment}", moment)
                still_open.append(
                    history.columns.begin(text, moment, args, moment - 0.5, float(moment))
                )
            case "end" if still_open:
                ending = Completion(Outcome.FAIL, "409", "n1")
                history.columns.end(still_open.pop(0), float(moment), ending, moment)
            case "object":
                one = history.begin(Operation(-1, moment, "read", ("w-0",), moment, moment))
                one.outcome, one.completed = Outcome.OK, float(moment)
                history.end(one)
            case "look" if looks:
                assert len(history.operations) == len(history)
    assert len(history) == len(history.operations)
    return history.operations


@given(STEPS)
def test_the_time_of_materialization_does_not_matter(steps: list[str]) -> None:
    operations = recorded(steps, looks=True)
    assert operations == recorded(steps, looks=False)
    assert [each.index for each in operations] == list(range(len(operations)))
    events = [n for each in operations for n in (each.began, each.ended) if n >= 0]
    assert sorted(events) == list(range(len(events)))


def test_what_never_ended_is_unknown_and_has_no_time() -> None:
    (operation,) = recorded(["begin"], looks=False)
    assert (operation.outcome, operation.completed, operation.ended) == (Outcome.UNKNOWN, None, -1)


def test_many_operations_are_recorded_whole() -> None:
    history = History()
    for number in range(5000):
        index = history.columns.begin(Invocation("read"), 1, (number,), number, number)
        history.columns.end(index, number + 1, Completion(Outcome.OK, None, "n1"), number)
    assert [each.value for each in history] == list(range(5000))


def test_a_history_can_be_pickled() -> None:
    history = History(recorded(["begin", "end", "begin"], looks=False))
    assert pickle.loads(pickle.dumps(history)) == history
