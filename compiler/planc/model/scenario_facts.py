"""Collector of the facts of a scenario, including those of the named faults that it uses."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Collection, Iterator
from dataclasses import replace

from planc import model as m
from planc.vocabulary.functions import AIMING
from planc_vocabulary.measures import ERROR_MEASURES, MEASURES
from planc_vocabulary.scenario_facts import (
    COMPUTED_LIMIT,
    DELIVERY_LATENCY,
    LATENCY_FIELD,
    LOOKING_BACK,
    Facts,
    Feature,
    requests_key,
)

_DURABILITY = "no-lost-writes"


def facts_of(plan: m.Plan, scenario: m.Scenario) -> Facts:
    facts = _facts_in(plan, list(m.walk_scenario(plan, scenario)))
    return _unchecked(facts) if _checks_no_load(plan, scenario) else facts


def facts_by_line(plan: m.Plan, scenario: m.Scenario, lines: Collection[int]) -> dict[int, Facts]:
    """Divide the facts of a scenario among the `lines` on which its statements begin."""
    starts, line = sorted(lines), scenario.span.line
    parts: dict[int, list[m.Part]] = defaultdict(list)
    for part in m.walk(scenario):
        if isinstance(part, m.Item) and part.span.path == scenario.span.path:
            line = part.span.line
        own = parts[starts[max(bisect_right(starts, line) - 1, 0)]]
        own += m.walk_scenario(plan, part) if isinstance(part, m.FaultUse) else [part]
    facts = {start: _facts_in(plan, own) for start, own in parts.items()}
    if _checks_no_load(plan, scenario):
        return {start: _unchecked(each) for start, each in facts.items()}
    return facts


def _checks_no_load(plan: m.Plan, scenario: m.Scenario) -> bool:
    """Return whether only the set-up and `after scenario` have checks.

    They end alike whatever the load is, so they alone must not cause a stress run.
    """
    body = scenario.body[_length_of_set_up(plan, scenario) :]
    body = body[:-1] if body and isinstance(body[-1], m.AfterScenario) else body
    if len(body) == len(scenario.body):
        return False
    parts = list(m.walk_scenario(plan, scenario.changed(body=body)))
    return Feature.CHECK not in _facts_in(plan, parts).features


def _length_of_set_up(plan: m.Plan, scenario: m.Scenario) -> int:
    """Return the number of statements that have ended before the first load, or 0 without one."""
    for position, statement in enumerate(scenario.body):
        parts = m.walk_scenario(plan, statement)
        # An invariant goes on watching.
        if any(isinstance(each, m.Run | m.Always | m.Never) for each in parts):
            return position
    return 0


def _unchecked(facts: Facts) -> Facts:
    return replace(facts, features=facts.features - {Feature.CHECK})


def _facts_in(plan: m.Plan, parts: list[m.Part]) -> Facts:
    workloads = [*workloads_of(plan, e) for e in parts if isinstance(e, m.Run)]
    features = {*_features(part) for part in parts}
    if any(_has_flow_check(plan, each) for each in workloads):
        features.add(Feature.CHECK)
    if any(suites_of(plan, part) for part in parts if isinstance(part, m.Run)):
        features |= {Feature.EXPECTATION, Feature.HOST_PROGRAM}
    if any(_runs_on_host(plan, each) for each in (*parts, *workloads)):
        features.add(Feature.HOST_PROGRAM)
    if any(_watches_requests(plan, each) for each in parts):
        features.add(Feature.WATCHED_MEASURE)
    properties = frozenset(each.property for each in parts if isinstance(each, m.ExpectHistory))
    return Facts(
        frozenset(features),
        properties=properties - {_DURABILITY},
        measures=frozenset(each.name for each in parts if isinstance(each, m.Measure)),
        faults=frozenset(each.name for each in parts if isinstance(each, m.FaultInjection)),
        workloads=frozenset(each.name for each in workloads),
        failing=frozenset(_failing_requests(parts)),
        delivery_limit=max(map(_delivery_limit, parts)),
    )


def _watches_requests(plan: m.Plan, part: m.Part) -> bool:
    """Return whether a statement may read the requests of a workload while that runs."""
    if not isinstance(part, m.Run | m.Together | m.Always | m.Never | m.Abort):
        return False
    parts = m.walk_scenario(plan, part)
    return any(isinstance(each, m.Apply) and each.function == "requests_of" for each in parts)


def with_sent_operations(plan: m.Plan, scenario: m.Scenario) -> list[m.Part]:
    """Return the parts of a scenario, of its named blocks and of the operations of its loads."""
    parts = list(m.walk_scenario(plan, scenario))
    loads = [*workloads_of(plan, e) for e in parts if isinstance(e, m.Run)]
    return [*parts, *(part for load in loads for part in _sent_parts(plan, load))]


def services_of(plan: m.Plan, scenario: m.Scenario) -> list[m.Service]:
    """Return the services that a scenario starts, or to which it upgrades nodes."""
    clusters = (*map(plan.find, scenario.clusters), *scenario.own_clusters)
    named = (plan.find(e.service.key) for e in m.walk(clusters) if isinstance(e, m.Nodes))
    return [*(e for e in named if isinstance(e, m.Service)), *m.upgraded_services(plan, scenario)]


def marked_reasons(plan: m.Plan, scenario: m.Scenario) -> list[str]:
    """Return the reasons of the `xfail` marks on the checks that a scenario may evaluate."""
    parts = with_sent_operations(plan, scenario)
    return sorted({each.xfail for each in parts if isinstance(each, m.Markable) and each.xfail})


def known_bug_of(plan: m.Plan, scenario: m.Scenario) -> str:
    """Return the reasons of all `xfail` marks that concern a scenario, in one line."""
    of_rows = dict.fromkeys(row.xfail for row in row_details(scenario))
    return "; ".join(filter(None, (scenario.xfail, *of_rows, *marked_reasons(plan, scenario))))


def row_details(scenario: m.Scenario) -> tuple[m.RowDetails, ...]:
    return scenario.cases.details if scenario.cases else ()


def workloads_of(plan: m.Plan, run: m.Run) -> list[m.Workload]:
    found = (plan.find(each.key) for each in run.workloads)
    return [each for each in found if isinstance(each, m.Workload)]


def suites_of(plan: m.Plan, part: m.Part) -> list[m.Suite]:
    """Return the test commands that a scenario or a statement runs."""
    runs = (each for each in m.walk_scenario(plan, part) if isinstance(each, m.Run))
    keys = (each.key for run in runs for each in run.workloads)
    return [each for each in map(plan.find, dict.fromkeys(keys)) if isinstance(each, m.Suite)]


def _features(part: m.Part) -> Iterator[Feature]:
    match part:
        case m.Measure(is_watched=True):
            yield Feature.WATCHED_MEASURE
        case m.Expect(expectation=m.ExpectMeasure() as bound):
            yield Feature.EXPECTATION
            yield from (Feature.EXPECTS_ERRORS,) if _demands_only_errors(bound) else ()
        case (
            m.Expect()
            | m.Eventually()
            | m.Stays()
            | m.Always()
            | m.Never()
            | m.Explore()
            | m.Play()
        ):
            yield from (Feature.EXPECTATION, Feature.CHECK)
        case m.ExploreTogether():
            yield from (Feature.EXPECTATION, Feature.CHECK, Feature.OVERLAPS)
        case m.Invoke() | m.Bind() if part.call is not None:
            yield Feature.CHECK
        case m.ExpectHistory():
            yield Feature.DURABILITY if part.property == _DURABILITY else Feature.HISTORY
        case m.Reference(means="history"):
            yield Feature.HISTORY
        case m.ExpectAppears():
            yield Feature.APPEARS
        case m.ExpectAgrees():
            yield Feature.AGREES
        case m.For(largest=True):
            yield Feature.FIND_LARGEST
        case m.Reference(means="word") if part.name == LATENCY_FIELD:
            yield Feature.STEP_LATENCY
        case m.Member() if part.field == LATENCY_FIELD:
            yield Feature.STEP_LATENCY
        case m.Member(field="status") if part.value.type in ("nodes", "cluster", "list", "any"):
            yield Feature.STATUS
        case m.Apply(function="status"):
            yield Feature.STATUS
        case m.Apply() if part.function in LOOKING_BACK:
            yield Feature.CHANGED
        case m.Apply() if part.function in AIMING:
            yield Feature.AIMED_LOAD
        case m.PythonCall():
            yield Feature.PYTHON
        case m.Cluster():
            yield Feature.OWN_CLUSTER
        case m.FaultInjection():
            yield from (Feature.ON_PORT,) if part.port else ()
            yield from (Feature.AT_STEP,) if part.trigger else ()


def _demands_total_failure(bound: m.ExpectMeasure) -> bool:
    """Return whether each request that a bound selects must fail, in a whole run.

    A bound such as `> 0%` also holds for an operation that works, so it accepts none that does not.
    """
    measure = bound.measure
    if measure.name not in ERROR_MEASURES or measure.window is not None:
        return False
    worst, towards_worst = (0, "<=") if MEASURES[measure.name].better == "higher" else (1, ">=")
    is_worst = isinstance(bound.value, m.Constant) and bound.value.value == worst
    return is_worst and bound.form in ("==", towards_worst)


def _demands_only_errors(bound: m.ExpectMeasure) -> bool:
    measure = bound.measure
    is_of_all = not (measure.of or measure.operation or measure.workload or measure.nodes)
    return is_of_all and _demands_total_failure(bound)


def _failing_requests(parts: list[m.Part]) -> Iterator[str]:
    for part in parts:
        match part:
            case m.Expect(expectation=m.ExpectMeasure(measure=measure) as bound):
                is_named = (measure.of or measure.workload) and not measure.operation
                if is_named and not measure.nodes and _demands_total_failure(bound):
                    workload = measure.workload.name if measure.workload else None
                    yield requests_key(workload, measure.of)


def _runs_on_host(plan: m.Plan, part: m.Part) -> bool:
    if isinstance(part, m.ClientCall | m.Workload):
        client = plan.find(part.client.key)
        return isinstance(client, m.Client) and client.over == "exec"
    return isinstance(part, m.ExecCall) and part.on is None


def _has_flow_check(plan: m.Plan, workload: m.Workload) -> bool:
    return any(isinstance(e, m.Operation) and e.has_check for e in _sent_parts(plan, workload))


def _sent_parts(plan: m.Plan, workload: m.Workload) -> Iterator[m.Part]:
    client, mix = plan.declaration(workload.client.key), dict(workload.mix)
    assert isinstance(client, m.Client)
    return m.walk(tuple(each for each in client.operations if not mix or mix.get(each.name)))


def _delivery_limit(part: m.Part) -> float:
    if not isinstance(part, m.ExpectMeasure) or part.measure.name != DELIVERY_LATENCY:
        return 0.0
    match part.value:
        case m.Constant(value=int() | float() as limit) if part.form != "within":
            return limit
    return COMPUTED_LIMIT
