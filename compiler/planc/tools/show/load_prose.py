"""Description of all that a scenario sends: its declared load, its runs and its additions."""

from collections.abc import Iterator

from planc import model as m
from planc.analysis.expressions.constant_folding import number_of
from planc.model.blocks import inlined
from planc.model.scenario_facts import facts_of, services_of, workloads_of
from planc.tools.show.text_formatting import share
from planc.vocabulary.functions import FUNCTIONS
from planc_vocabulary.additions import Setup, additions_for
from planc_vocabulary.load_rules import rules_for
from planc_vocabulary.measures import ERROR_MEASURES, METRIC
from planc_vocabulary.phrases import join_words, plural
from planc_vocabulary.scenario_facts import Facts
from planc_vocabulary.scenario_runs import Run, runs_for

RUNS = {
    Run.DECLARED: "sends the load as written, and judges everything",
    Run.STRESS: "sends the declared requests at other times and on other keys, "
    "and judges no measure",
}


def explain_load(plan: m.Plan, scenario: m.Scenario) -> Iterator[str]:
    """Yield Markdown lines."""
    facts = facts_of(plan, scenario)
    runs = runs_for(facts, stress=plan.stress_of(scenario) is not False)
    if facts.workloads:
        yield from ("Declared load:", "", *_loads(plan, scenario), "")
        limits = (f"- {each}" for each in stress_limits(plan, scenario, runs))
        yield from ("Runs:", "", *_runs(facts, runs), *limits, "")
    yield from ("planc adds these requests where needed, and the report counts them:", "")
    for each in additions_for(facts, setup_of(plan, scenario, facts)):
        yield f"- *{each.kind}s*: {each.description}"


def _loads(plan: m.Plan, scenario: m.Scenario) -> Iterator[str]:
    for statement in inlined(scenario.body, plan.find):
        runs = (each for each in m.walk_scenario(plan, statement) if isinstance(each, m.Run))
        for run in runs:
            when = "" if run is statement else ", each time that its block runs"
            file = "" if run.span.path == plan.path else f" of {run.span.path}"
            for load in workloads_of(plan, run):
                where = f"`{load.name}` in line {run.span.line}{file}{when}"
                yield f"- {where}: {_amount(run, load)} ({_mix(plan, load)})"


def _amount(run: m.Run, load: m.Workload) -> str:
    limit, due = number_of(load.operations), _due(run, load)
    known = [each for each in (limit, due) if each is not None]
    if not known:
        is_paced = run.rate or load.rate
        return f"as many operations as {'its rate gives' if is_paced else 'its clients complete'}"
    may_end_early = run.until or (run.duration and due is None) or (load.operations and not limit)
    count = round(min(known))
    return f"{'at most ' if may_end_early else ''}{plural(count, 'operation')}"


def _due(run: m.Run, load: m.Workload) -> float | None:
    """Return the integral of the rate over the block, if both are constants."""
    rate = m.Rate(span=run.span, start=run.rate) if run.rate else load.rate
    if rate is None:
        return None
    seconds, start, end = map(number_of, (run.duration, rate.start, rate.end or rate.start))
    over = number_of(rate.over) if rate.over else 0.0
    if seconds is None or start is None or end is None or over is None:
        return None
    rising = min(seconds, over)
    ramped = start * rising + (end - start) * rising**2 / (2 * over) if over else 0.0
    return ramped + end * (seconds - rising)


def _mix(plan: m.Plan, load: m.Workload) -> str:
    client = plan.declaration(load.client.key)
    assert isinstance(client, m.Client)
    weights = dict(load.mix) or {each.name: 1.0 for each in client.operations}
    total = sum(weights.values()) or 1.0
    flows = {e.name: f" [{', '.join(e.calls)}]" for e in client.operations if e.calls}
    return join_words(
        [f"{share(round(n / total, 4))} {name}{flows.get(name, '')}" for name, n in weights.items()]
    )


def _runs(facts: Facts, runs: tuple[Run, ...]) -> Iterator[str]:
    for run in runs:
        rules = rules_for(facts, run)
        yield f"- A *{run} run* {RUNS[run]}." + (
            " Where a load has such operations:" if rules else ""
        )
        yield from (f"  - {each.description}" for each in rules)
    if Run.STRESS in runs:
        yield "- The stress run is repeated with pairs if the service turns larger clumps away."
    if Run.STRESS in runs and facts.measures & ERROR_MEASURES and not facts.faults:
        yield "- Server errors that two overlapping requests cause count against a limit on errors."
    if Run.DECLARED not in runs:
        yield "- A *declared run* follows only if the stress run cannot decide an expectation."


def stress_limits(plan: m.Plan, scenario: m.Scenario, runs: tuple[Run, ...]) -> Iterator[str]:
    stress = plan.stress_of(scenario)
    if stress is False:
        yield "`stress off`: no race is provoked."
    elif stress is None and Run.STRESS in runs:
        yield "On `external` and on adopted releases, only `stress on` allows the stress run."


def setup_of(plan: m.Plan, scenario: m.Scenario, facts: Facts) -> Setup:
    clients = [each for each in plan.declarations if isinstance(each, m.Client)]
    services = services_of(plan, scenario)
    clusters = (*map(plan.find, scenario.clusters), *scenario.own_clusters)
    applied = (e.function for e in m.walk_scenario(plan, scenario) if isinstance(e, m.Apply))
    fetches = any(name in FUNCTIONS and FUNCTIONS[name].fetches for name in applied)
    appears = (e for e in m.walk_scenario(plan, scenario) if isinstance(e, m.ExpectAppears))
    return Setup(
        verbs=frozenset(o.means.partition("(")[0] for each in clients for o in each.operations),
        has_login=any(each.token for each in clients),
        has_status=any(each.status for each in services),
        has_metrics=fetches or METRIC in facts.measures or any(e.metrics for e in services),
        may_duplicate=any(
            each.shared_ids and each.times in ("exactly once", "at most once") for each in appears
        ),
        may_stress=plan.stress_of(scenario) is not False,
        may_be_shared=any(isinstance(e, m.Cluster) and e.may_be_running for e in clusters),
    )
