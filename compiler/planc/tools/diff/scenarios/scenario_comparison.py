"""Comparison of two versions of a scenario: its coverage claims, tags, settings, backends, case
tables and statements.
"""

from dataclasses import replace

from planc import model as m
from planc.model.scenario_facts import facts_of
from planc.tools.diff.change import (
    DIFFERENT,
    NEUTRAL,
    STRONGER,
    WEAKER,
    Verdict,
    by_set,
    by_size,
)
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.conditions.stricter_edit_caveats import always, either
from planc.tools.diff.declarations import declaration_comparison
from planc.tools.diff.declarations.adjustment_comparison import compare_adjustments
from planc.tools.diff.declarations.entity_matching import LocatedScenario
from planc.tools.diff.normalization.canonical_form import renamed_marks
from planc.tools.diff.scenarios.case_table_comparison import compare_tables
from planc.tools.diff.scenarios.measured_runs import compare_measured_runs
from planc.tools.diff.scenarios.tag_comparison import compare_tags, report_names
from planc.tools.diff.statements.block_comparison import compare_blocks
from planc.tools.diff.statements.known_bug_comparison import compare_known_bugs
from planc.vocabulary import BACKENDS
from planc.vocabulary.keywords import SEVERITIES
from planc_vocabulary.scenario_runs import Run, runs_for

TIMEOUT = 600.0
"""The seconds that a scenario without a `timeout` may take beyond its declared durations."""


def compare_scenario(
    differ: Differ, old: m.Scenario, new: m.Scenario, severities: tuple[str, str]
) -> None:
    """Compare two scenarios, ignoring their titles. `severities` are the defaults of their
    plans.
    """
    compare_claims(differ, old, new)
    if old.severity != new.severity:
        compare_severities(
            differ, old.severity or severities[0], new.severity or severities[1], (old, new)
        )
    compare_run_settings(differ, old, new)
    compare_known_bugs(differ, old, new)
    compare_mortality(differ, old, new)
    compare_idle_faults(differ, old, new)
    compare_allowances(differ, old, new)
    compare_backends(differ, old, new)
    scope = compare_tables(differ, old, new).inner({}, renamed_marks(old, new))
    if differ.differ_unranked(old, new, scope):
        differ.add(DIFFERENT, "scenario", "a setting of the scenario", old, new, scope)
    compare_own_clusters(differ, old, new, scope)
    compare_adjustments(differ, old, new)
    first = len(differ.found)
    compare_blocks(differ, old.body, new.body, scope)
    compare_measured_runs(differ, old, new)
    if old.xfail and not new.xfail:
        # The mark has moved to single checks, whose failures it had already excused.
        differ.found[first:] = [e for e in differ.found[first:] if e.change.kind != "xfail"]


def compare_inherited(differ: Differ, old: LocatedScenario, new: LocatedScenario) -> None:
    """Compare what a scenario gets from its plan, after it has moved to another one."""
    items, trial = (old.scenario, new.scenario), differ.part()
    own = new.scenario.tags
    compare_tags(trial, (*old.plan.tags, *own), (*new.plan.tags, *own), items)
    if not (old.scenario.severity or new.scenario.severity):
        compare_severities(trial, old.plan.severity, new.plan.severity, items)
    if new.scenario.seed is None and old.plan.seed != new.plan.seed:
        texts = (text_of_seed(old.plan.seed), text_of_seed(new.plan.seed))
        trial.add(DIFFERENT, "seed", "the seed", *items, texts=texts)
    if new.scenario.simulator is None:
        compare_simulators(trial, old.plan, new.plan, items)
    differ.found += [each for each in trial.found if each.change.verdict is not NEUTRAL]


def compare_claims(differ: Differ, old: m.Scenario, new: m.Scenario) -> None:
    for kind, subject in (("covers", "`covers`"), ("catches", "`catches`")):
        before, after = set(getattr(old, kind)), set(getattr(new, kind))
        if kind == "catches":
            renamed = {name: previous for (_, name), previous in differ.new.plants.items()}
            after = {renamed.get(each, each) for each in after}
        report_names(differ, kind, subject, before - after, after - before, (old, new), WEAKER)
    compare_tags(differ, old.tags, new.tags, (old, new))


def compare_severities(
    differ: Differ,
    old: str,
    new: str,
    items: tuple[m.Item | None, m.Item | None],
) -> None:
    verdict = by_size(SEVERITIES.index(old), SEVERITIES.index(new), STRONGER)
    differ.add(verdict, "severity", "the severity", *items, texts=(old, new))


def compare_run_settings(differ: Differ, old: m.Scenario, new: m.Scenario) -> None:
    if old.timeout != new.timeout:
        verdict = by_size(old.timeout or TIMEOUT, new.timeout or TIMEOUT, WEAKER) or NEUTRAL
        if new.timeout is None:
            verdict = WEAKER if (old.timeout or 0) <= TIMEOUT else DIFFERENT
        texts = (seconds(old.timeout), seconds(new.timeout))
        differ.add(verdict, "timeout", "the timeout", old, new, texts=texts)
    if old.seed != new.seed:
        texts = (text_of_seed(old.seed), text_of_seed(new.seed))
        differ.add(DIFFERENT, "seed", "the seed", old, new, texts=texts)
    compare_simulators(differ, old, new, (old, new))


def compare_simulators(
    differ: Differ,
    old: m.Scenario | m.Plan,
    new: m.Scenario | m.Plan,
    items: tuple[m.Item | None, m.Item | None],
) -> None:
    """Compare the versions that the seeds come from, which decide how many seeds are tried."""
    if old.simulator != new.simulator:
        texts = [str(each.simulator or "the default") for each in (old, new)]
        differ.add(DIFFERENT, "seed", "the simulator version", *items, texts=(texts[0], texts[1]))


def compare_stress(
    differ: Differ, old: bool | None, new: bool | None, items: tuple[m.Item, m.Item]
) -> None:
    """Compare the settings in effect. The default is on for some backends, and off for others."""
    texts = {False: "off", None: "the default", True: "on"}
    verdict = by_size(list(texts).index(old), list(texts).index(new), STRONGER)
    differ.add(verdict, "stress", "`stress`", *items, texts=(texts[old], texts[new]))


def compare_runs(differ: Differ, old: LocatedScenario, new: LocatedScenario) -> None:
    """Stop an edit, such as a first check, after which the load is no longer sent as written."""
    if not any(
        (_runs(old, default), _runs(new, default)) == ((Run.DECLARED,), (Run.STRESS,))
        for default in (True, False)
    ):
        return
    reason = "a stress run replaces the declared run, and sends other keys at other times"
    for position, each in enumerate(differ.found):
        if each.change.verdict is STRONGER:
            differ.found[position] = replace(each, caveat=either(each.caveat, always(reason)))
            return
    # The edit is in `steps` or in a flow.
    titles, texts = (old.scenario.title, new.scenario.title), ("declared", "stress")
    differ.add(DIFFERENT, "stress", "the run of the load", *titles, texts=texts, reason=reason)


def _runs(located: LocatedScenario, default: bool) -> tuple[Run, ...]:
    """`default` is the backend's setting of `stress`."""
    stress = located.plan.stress_of(located.scenario)
    facts = facts_of(located.plan, located.scenario)
    return runs_for(facts, stress=default if stress is None else stress)


def compare_mortality(differ: Differ, old: m.Scenario, new: m.Scenario) -> None:
    verdict = by_size(old.mortal, new.mortal, WEAKER)
    texts = tuple("allowed" if each.mortal else "not allowed" for each in (old, new))
    subject = "unexpected exits of nodes"
    differ.add(verdict, "mortal", subject, old, new, texts=(texts[0], texts[1]))


def compare_idle_faults(differ: Differ, old: m.Scenario, new: m.Scenario) -> None:
    verdict = by_size(old.allows_idle_faults, new.allows_idle_faults, WEAKER)
    texts = ["allowed" if each.allows_idle_faults else "not allowed" for each in (old, new)]
    differ.add(verdict, "fault", "faults without an effect", old, new, texts=(texts[0], texts[1]))


def compare_allowances(differ: Differ, old: m.Scenario, new: m.Scenario) -> None:
    """A line that another line of the other revision covers changes nothing."""
    for line in _uncovered(new, old):
        differ.add(WEAKER, "allowance", "accepted results", None, line)
    for line in _uncovered(old, new):
        differ.add(STRONGER, "allowance", "accepted results", line, None)


def _uncovered(scenario: m.Scenario, other: m.Scenario) -> list[m.Suppression]:
    known = [each.allowance for each in other.allows_of_requests]
    lines = scenario.allows_of_requests
    return [line for line in lines if not any(each.covers(line.allowance) for each in known)]


def seconds(value: float | None) -> str:
    return f"{TIMEOUT:g}s after its durations (the default)" if value is None else f"{value:g}s"


def text_of_seed(seed: int | None) -> str:
    return "the seed of the run" if seed is None else str(seed)


def compare_backends(differ: Differ, old: m.Scenario, new: m.Scenario) -> None:
    """Compare the backends on which a scenario runs. A reworded reason is neutral."""
    named = {*named_backends(each) for each in (old, new)}
    before, after = (runs_on(each, {*BACKENDS, *named}) for each in (old, new))
    if before - after and after - before:
        # Another backend does not make up for a skip, because CI may use only the lost one.
        lost, gained = before - after, after - before
        report_names(differ, "backends", "the backends", lost, gained, (old, new), WEAKER)
        return
    verdict: Verdict | None = by_set(before, after, STRONGER)
    texts = (format_backends(before), format_backends(after))
    if verdict is None and (set(old.only_on), dict(old.skip_on)) != (
        set(new.only_on),
        dict(new.skip_on),
    ):
        verdict, texts = NEUTRAL, (format_restrictions(old), format_restrictions(new))
    differ.add(verdict, "backends", "the backends", old, new, texts=texts)


def runs_on(scenario: m.Scenario, known: set[str]) -> set[str]:
    selected = set(scenario.only_on) or known
    return selected - {name for name, _ in scenario.skip_on}


def named_backends(scenario: m.Scenario) -> set[str]:
    """Return the backends that a scenario names, which may come from plug-ins."""
    return {*scenario.only_on, *(name for name, _ in scenario.skip_on)}


def format_backends(names: set[str]) -> str:
    return ", ".join(sorted(names)) or "none"


def format_restrictions(scenario: m.Scenario) -> str:
    parts = [f"only on {', '.join(scenario.only_on)}"] if scenario.only_on else []
    parts += [f'skip on {name} "{reason}"' for name, reason in scenario.skip_on]
    return "; ".join(parts) or "every backend"


def compare_own_clusters(differ: Differ, old: m.Scenario, new: m.Scenario, scope: Scope) -> None:
    """Compare the clusters and mocks of two scenarios, as `entity_matching` has paired them."""
    before: tuple[m.Cluster | m.Mock, ...] = (*old.own_clusters, *old.own_mocks)
    after: tuple[m.Cluster | m.Mock, ...] = (*new.own_clusters, *new.own_mocks)
    ids = {differ.old.identity(each.key): each for each in before}
    for each in after:
        previous = ids.pop(differ.new.identity(each.key), None)
        if previous is not None:
            declaration_comparison.compare(differ, previous, each, scope)
        else:
            differ.add(DIFFERENT, each.kind, f"the {each.kind} `{each.name}`", None, each)
    for each in ids.values():
        differ.add(DIFFERENT, each.kind, f"the {each.kind} `{each.name}`", each, None)
