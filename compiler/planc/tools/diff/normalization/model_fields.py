"""The fields of the model that the diff ignores or ranks. Any other difference stops an edit.

A new field of the model is in neither table, so it is compared without any code of its own.
"""

from collections.abc import Iterator
from functools import cache

from planc import model as m
from planc.model.base import Part, fields

_IGNORED: dict[type[Part], str] = {
    Part: "span",
    m.Constant: "written computed_from",
    m.Operator: "is_short",
    m.Conditional: "is_trailing",
    m.Unpacked: "written",
    m.Apply: "written keywords",
    m.Declaration: "key name is_own adjusts is_inline",
    m.Service: "folder",
    m.Client: "folder has_over",
    m.Cluster: "node_names node_services counted is_implied original",
    m.Workload: "is_implied",
    m.FaultInjection: "capability",
    m.FlowCall: "response_fields accepts",
    m.Measure: "is_watched",
    m.Member: "is_http_status is_returned_value",
    m.RowDetails: "stored",
    m.Scenario: "unpacked_lets",
}
"""The fields that hold a place or a spelling, or that follow from other fields."""

_RANKED: dict[type[Part], str] = {
    m.Plan: "path line title owner tags severity about seed simulator stress allows uses "
    "superseded configurations compose_files declarations scenarios",
    m.Scenario: "title name configuration loops cases covers catches tags severity timeout seed "
    "simulator stress only_on skip_on xfail mortal allows clusters mocks own_clusters own_mocks "
    "capabilities parts body",
    m.Loop: "name values",
    m.Cases: "columns rows details file",
    m.RowDetails: "tags xfail",
    # Declarations
    m.Service: "ready status tolerates mortal restart plants",
    m.Ready: "within",
    m.Status: "returns",
    m.Tolerance: "kinds down",
    m.RestartPolicy: "when limit",
    m.Cluster: "members links",
    m.Nodes: "count label",
    m.NormalLinks: "delay jitter loss rate",
    m.Client: "timeout lease has_sessions unknown_on fail_on ok_on absent_on absent_when route "
    "operations",
    m.Workload: "clients client_ramp think operations timeout rate mix keys values steps nodes "
    "subscribers",
    m.Rate: "start end over",
    m.Keys: "count distribution parameter",
    m.FaultDeclaration: "parameters body place watched repeated",
    m.Mock: "routes",
    m.MockRoute: "method path replies per",
    m.StateMachine: "transitions",
    m.Schedule: "interleavings",
    # Statements
    m.Run: "workloads duration rate body until xfail",
    m.Over: "duration body",
    m.At: "when body",
    m.RepeatTimes: "times body together",
    m.RepeatEvery: "every body",
    m.RepeatUntil: "condition within body",
    m.Pick: "count choices",
    m.WeightedChoice: "weight body",
    m.For: "name values body largest generated together",
    m.GeneratedValues: "count form",
    m.When: "condition body otherwise",
    m.Invoke: "call",
    m.Bind: "name call poll is_mutable",
    m.Together: "body",
    m.Within: "within body",
    m.AfterScenario: "body",
    m.Wait: "duration",
    m.WaitUntil: "condition within",
    m.Eventually: "within condition invariant xfail",
    m.Stays: "duration condition invariant xfail",
    m.Always: "condition invariant xfail",
    m.Never: "condition invariant xfail",
    m.Expect: "expectation invariant xfail",
    m.Explore: "steps xfail",
    m.ExploreTogether: "seconds body known incidents",
    m.KnownHarm: "harm client operation table seconds xfail",
    m.Play: "xfail",
    m.FaultInjection: "name targets links amount pattern duration every port trigger",
    m.Links: "form a b",
    m.FaultUse: "key name parameters arguments taken place",
    # Checks
    m.CallOutcome: "call form has result_name",
    m.ExpectCondition: "condition window",
    m.ExpectHistory: "property negated model workload window",
    m.ExpectMeasure: "measure form value amount",
    m.Measure: "type name stat of workload target metric labels window nodes",
    m.ExpectSchema: "json_schema",
    m.ExpectNoLogLine: "pattern target search ignoring_case window excepted",
    m.ExpectReached: "target window",
    m.ExpectAppears: "selection id shared_ids times query within nothing_else",
    m.ExpectAgrees: "first second within selection variable values",
    m.OperationSelection: "workload acknowledged",
}
"""The fields for which a comparison may find a change to be stronger or neutral."""


def ignored_fields(part: Part) -> frozenset[str]:
    kind: type = type(part)
    return _ignored_fields(kind)


@cache
def _ignored_fields(kind: type) -> frozenset[str]:
    return frozenset(name for base in kind.__mro__ for name in _IGNORED.get(base, "").split())


def ranked_fields(part: Part) -> str:
    return _RANKED.get(type(part), "")


def other_fields(part: Part, known: str) -> Iterator[tuple[str, object]]:
    """Yield the fields that a part sets, except the ignored ones and those that `known` lists."""
    kind: type = type(part)
    for name, default in _defaults_of_others(kind, known):
        if (value := getattr(part, name)) != default:
            yield name, value


def has_only(part: Part, known: str) -> bool:
    """Return whether code that reads only some fields has seen the whole part."""
    return not any(other_fields(part, known))


@cache
def _defaults_of_others(kind: type, known: str) -> tuple[tuple[str, object], ...]:
    skipped = _ignored_fields(kind).union(known.split(), ["kind"])
    return tuple((name, default) for name, default in fields(kind) if name not in skipped)
