"""Rules that decide which statements of a scenario a flow cannot have, each with its reason."""

from planc.syntax import nodes as n
from planc.syntax.traversal import walk

Refusal = tuple[str, str]
"""The reason and the help."""

_ONE_AT_A_TIME = (
    "a client sends one request at a time",
    "write the calls in order; a workload with several `clients` makes its flows overlap",
)
_NO_TIMELINE = (
    "a flow has no timeline",
    "pause with `wait`, loop with `repeat N times`, and watch a call with `stays for`",
)
_NOTHING_CHANGES = (
    "its values change only when it calls an operation",
    "watch a call, as in `eventually within 5s call OP(...) has CONDITION`",
)
_OWN_CALLS = (
    "a flow calls only operations of its own client, and checks only their responses",
    "write `call OP(...)` or `expect call OP(...) has CONDITION`, without a node",
)
_OWN_REQUEST = (
    "a flow sends each operation as its client declares it",
    "move `header` and `timeout` to the operation, and pass their values as arguments",
)
_MEASURE = (
    "a measure covers a whole run",
    "move it to a scenario; if you mean a variable of that name, rename the variable",
)
_OF_SCENARIO = (
    "it concerns the whole scenario, and a load runs a flow many times at once",
    "move it to a scenario, or to a `steps` block that the scenario uses",
)


def refusal(node: n.Node) -> Refusal | None:
    """Return why a flow cannot have a statement, apart from the statements in its blocks."""
    match node:
        case n.Together() | n.For(together=True) | n.RepeatTimes(together=True):
            return _ONE_AT_A_TIME
        case n.At() | n.Over() | n.RepeatEvery() | n.Always() | n.Never():
            return _NO_TIMELINE
        case n.Expect(invariant=True) | n.Eventually(invariant=True) | n.Stays(invariant=True):
            return "a hunt keeps each check of a flow anyway", "remove `invariant`"
        case n.Eventually() | n.WaitUntil() | n.Stays():
            is_call = isinstance(node.condition, n.CallOutcome)
            return _of_subject(node.condition) if is_call else _NOTHING_CHANGES
        case n.Expect(expectation=subject) if any(isinstance(e, n.Measure) for e in walk(subject)):
            return _MEASURE
        case (
            n.Let(value=subject)
            | n.Assign(value=subject)
            | n.CallStatement(call=subject)
            | n.RepeatUntil(condition=subject)
            | n.When(condition=subject)
            | n.Expect(
                expectation=n.ExpectCondition(condition=subject, window=None)
                | n.ExpectSchema(value=subject)
                | n.ExpectPython(call=subject)
            )
        ):
            return _of_subject(subject)
        case n.For(largest=False, generated=None) | n.RepeatTimes() | n.Pick() | n.Within():
            return None
        case n.Wait() | n.FaultCall(duration=None) | n.Broken():
            return None
    return _OF_SCENARIO


def _of_subject(subject: n.Node) -> Refusal | None:
    match subject:
        case n.CallOutcome(call=call):
            return _of_subject(call)
        case n.ClientCall(on=None, origin=None):
            return _OWN_REQUEST if subject.headers or subject.timeout else None
        case n.ClientCall() | n.HttpCall() | n.ExecCall() | n.PythonCall():
            return _OWN_CALLS
    return None
