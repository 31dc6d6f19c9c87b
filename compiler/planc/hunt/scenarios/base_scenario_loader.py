"""Loader that extracts fault-free versions of a project's scenarios, into which `planc hunt`
injects generated faults.

Invariants across services that the plan has in a `together` stay concurrent after the last fault,
where they take their whole bound.
"""

import os
from collections.abc import Container, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import takewhile
from pathlib import Path

from planc import model as m
from planc.analysis.scenarios.scenario_resolver import resolve_suppressions
from planc.errors import UsageError
from planc.hunt.plans.plan_namespace import PlanNamespace
from planc.hunt.plans.syntax_node_helpers import (
    GENERATED,
    WATCHES,
    declared_name,
    has_upgrade,
    is_fault,
    names_in,
    printable,
    quantity,
    seconds_of,
)
from planc.hunt.plans.written_plan import WrittenPlan
from planc.hunt.scenarios.base_scenario import (
    COUNTED_LOAD_SECONDS,
    DEFAULT_LOAD_SECONDS,
    BaseScenario,
    Load,
    Step,
)
from planc.hunt.scenarios.case_expansion import (
    selected_cases,
    with_taken_values,
    with_values,
)
from planc.hunt.scenarios.check_selection import (
    explain_checks,
    explain_flow_checks,
    explain_suites,
)
from planc.hunt.scenarios.clean_up import clean_up_of
from planc.hunt.scenarios.cluster_retention import retaining_steps
from planc.hunt.scenarios.cluster_variants import (
    apply_cluster_variants,
    collect_cluster_variants,
)
from planc.hunt.scenarios.compose_stacks import with_compose_links
from planc.hunt.scenarios.fault_blocks import has_inner_times, has_load
from planc.hunt.scenarios.fault_model import (
    MIN_RECOVERY_SECONDS,
    FaultKinds,
    build_fault_models,
    clusters_of,
    collect_tested_faults,
    faults_of,
    is_stack,
    services_of,
    workloads_of,
)
from planc.hunt.scenarios.invariant_collector import ServiceInvariants
from planc.hunt.scenarios.late_checks import planned_watch
from planc.hunt.scenarios.library_incidents import library_incidents
from planc.hunt.scenarios.nested_loads import with_loads_at_top
from planc.hunt.scenarios.plan_configurations import plain_texts
from planc.hunt.scenarios.sent_operations import sent_operations
from planc.hunt.scenarios.statement_filter import (
    has_declared,
    holds_under_any_faults,
    is_cross_service_check,
    is_declared,
    is_history_check,
    is_recovery_check,
    loads_of_faults,
    retained_parts,
    select_statements,
    watches_in,
)
from planc.hunt.scenarios.suite_steps import load_candidates, with_suites_as_invariants
from planc.hunt.scenarios.team_actions import ActionFinder
from planc.hunt.scenarios.unmarked_inputs import UnmarkedInputs
from planc.hunt.schedules.fault_schedule import ScheduledFault
from planc.hunt.schedules.upgrade_schedules import upgrade_entry
from planc.pipeline.build import Build
from planc.pipeline.lint_driver import EditedInputs
from planc.project.project import Project
from planc.syntax import nodes as n
from planc.syntax.printer.node_printer import Sources, SyntaxPrinter
from planc.syntax.traversal import walk, with_fields
from planc.syntax.variables import written_names
from planc.vocabulary.advisories import ADVISORY_NAMES, AdvisoryKind
from planc_host.system_calls.paths import relative_path
from planc_vocabulary.hunt_faults import FINDING_TITLE_PREFIX

_SETTLE_SECONDS = 5
_SETTLE = n.Wait(GENERATED, quantity(_SETTLE_SECONDS, "s"))
"""Replaces a wait for a condition that may never hold under other faults. It also precedes the
calls after the load."""
_NO_LOAD = "it reaches no `run`"
_LIBRARY_LOAD = "its `run` is in a library; move that line into the plan"
_OVERLAPS = "`explore together` does not run on sim, or with `--points` or `--random`"
_CHECKS_AND_MARKS = (*WATCHES, n.Expect, n.Eventually, n.Stays, n.Mark)
_MAY_NAME_FILES = (
    n.Version,
    n.PythonCall,
    n.Service,
    n.Client,
    n.Mock,
    n.Machine,
    n.Schedule,
    n.Extend,
)

_OWN = (n.Cluster, n.Mock, n.Workload, n.Client)
"""What a scenario can declare for itself."""


def load_base_scenarios(
    project: Project,
    plans: Sequence[str],
    backend: str = "sim",
    unused: dict[str, str] | None = None,
) -> list[BaseScenario]:
    """Return the base scenarios of some plans that run on a backend, in source order.

    Fault models, invariants and cluster variants are derived from all plans of the project, except
    saved findings: a finding does not specify what a service must tolerate. `unused` receives the
    location of each other scenario of the plans, with the reason why it is left out.
    """
    unused = {} if unused is None else unused
    facts, models = _read_project(project, plans)
    bases = [
        *loader.base_scenarios(backend, unused)
        for path in plans
        if path in models
        for loader in _loaders(facts, models[path])
    ]
    loaded = [base for base in bases if base.target_load.workloads] or bases
    checked = [base for base in loaded if base.has_checks] or loaded
    for base in bases:
        if not any(each.location == base.location for each in checked):
            is_loaded = any(each is base for each in loaded)
            omitted = "; ".join(f"`{e.text}`: {e.reason}" for e in base.notes if not e.is_checked)
            no_checks = f"it has no invariant{f' ({omitted})' if omitted else ''}"
            unused[base.location] = no_checks if is_loaded else _NO_LOAD
    checked = _without_repetitions(checked, unused)
    authored = _authored(models)
    trees = {path: facts.build.project.load(path).tree for path in models}
    variants = collect_cluster_variants(authored, trees, facts.sources)
    services = (e for plan in authored for e in plan.declarations if isinstance(e, m.Service))
    params = frozenset(name for service in services for name, _ in service.params)
    return [
        replace(base, variants=tuple(apply_cluster_variants(base, variants)), known_params=params)
        for base in checked
    ]


def load_cases(project: Project, plan: str, line: int, backend: str) -> list[BaseScenario]:
    """Return the cases of the scenario on a line, even if a hunt would find nothing to check."""
    facts, models = _read_project(project, [plan])
    if plan not in models:
        return []
    loaders = _loaders(facts, models[plan])
    return [*each.base_scenarios(backend, {}, line) for each in loaders]


def _loaders(facts: _ProjectFacts, plan: m.Plan) -> Iterator[_PlanLoader]:
    """Yield a loader for each configuration of a plan."""
    header = facts.build.project.load(plan.path).tree.header
    if header is None or not header.loops:
        yield _PlanLoader(facts, plan)
        return
    for text in plain_texts(plan, header, facts.sources[plan.path]):
        build = Build(EditedInputs(facts.root, {plan.path: text}), None, facts.build.config)
        if (model := build.model(plan.path)) is not None:
            sources = {**facts.sources, plan.path: text}
            yield _PlanLoader(replace(facts, build=build, sources=sources), model)


def _read_project(
    project: Project, plans: Sequence[str]
) -> tuple[_ProjectFacts, dict[str, m.Plan]]:
    root = project.root.absolute()
    build = Build(UnmarkedInputs(str(root)), None, project.config)
    others = (relative_path(path.absolute(), root) for path in _plan_files(project))
    paths = dict.fromkeys([*plans, *(path.replace(os.sep, "/") for path in others)])
    models = {path: model for path in paths if (model := build.model(path)) is not None}
    trees = {path: build.project.load(path).tree for path in models}
    sources = {path: build.source(path).text for path in models}
    authored = _authored(models)
    tested, invariants = collect_tested_faults(authored), ServiceInvariants(authored, trees)
    return _ProjectFacts(str(root), build, sources, tested, invariants), models


def _authored(models: Mapping[str, m.Plan]) -> list[m.Plan]:
    return [plan for plan in models.values() if not plan.title.startswith(FINDING_TITLE_PREFIX)]


def _without_repetitions(bases: list[BaseScenario], unused: dict[str, str]) -> list[BaseScenario]:
    """Of the scenarios and cases of a stack that differ only in their faults, keep the last."""

    def essence(base: BaseScenario) -> object:
        parts = (base.steps, base.settings, base.own_schedule, base.upgrades, base.actions)
        return (base.plan, base.services, *parts) if base.is_stack else id(base)

    kept = {essence(each): each for each in bases}
    locations = {each.location for each in kept.values()}
    for base in (each for each in bases if each.location not in locations):
        unused[base.location] = (
            f"without its faults, it is the same as {kept[essence(base)].location}"
        )
    # The opening puts off the incidents that any of them has.
    incidents = {key: each.library_incidents for key, each in kept.items()}
    for base in bases:
        incidents[essence(base)] |= base.library_incidents
    return [replace(each, library_incidents=incidents[key]) for key, each in kept.items()]


def _plan_files(project: Project) -> list[Path]:
    try:
        return project.files([])
    except UsageError:
        # The plans folder is empty or missing, and the named plans are elsewhere.
        return []


@dataclass(frozen=True)
class _ProjectFacts:
    root: str
    build: Build
    sources: Sources
    tested_faults: Mapping[str, FaultKinds]
    invariants: ServiceInvariants


class _PlanLoader:
    """Derives the base scenarios of one plan."""

    def __init__(self, facts: _ProjectFacts, plan: m.Plan) -> None:
        self._facts = facts
        self._plan = plan
        self._config = facts.build.config.hunt
        self._file = facts.build.project.load(plan.path)
        self._symbols = facts.build.analyzer.files[plan.path]

    def base_scenarios(
        self, backend: str, unused: dict[str, str], line: int | None = None
    ) -> Iterator[BaseScenario]:
        """With a `line`, yield only the scenario there, as it is written and even without load."""
        nodes = [each for each in self._file.tree.declarations if isinstance(each, n.Scenario)]
        for index, (node, scenario) in enumerate(zip(nodes, self._plan.scenarios, strict=True)):
            if line not in (None, node.span.line):
                continue
            location = f"{self._plan.path}:{node.span.line}"
            excluded = backend in dict(scenario.skip_on)
            if excluded or backend not in (scenario.only_on or (backend,)):
                unused[location] = f"it does not run on {backend}"
                continue
            parts = list(m.walk_scenario(self._plan, scenario))
            if any(isinstance(each, m.ExploreTogether) for each in parts):
                unused[location] = _OVERLAPS
                continue
            in_stack = is_stack(clusters_of(self._plan, scenario))
            has_run = any(isinstance(each, m.Run) for each in parts)
            if not (line or has_load(node, self._symbols)) and (has_run or not in_stack):
                unused[location] = _LIBRARY_LOAD if has_run else _NO_LOAD
                continue
            unused[location] = "the values of its cases are not literals"
            bases = []
            names = PlanNamespace(self._facts.build, self._plan, node, scenario)
            uses = {each.span: each for each in parts if isinstance(each, m.FaultUse)}
            for case, plan in self._expand(node, scenario):
                model = plan.scenarios[index]
                written = self._written(case, parts) if line else None
                case = names.with_unambiguous_nodes(case)
                finder = ActionFinder(case, self._symbols, clusters_of(plan, model))
                # In a stack, a block with calls and an `eventually` checks the recovery.
                actions = None if in_stack else finder
                plain = with_loads_at_top(case, model, self._symbols, names.reserved, actions, uses)
                is_loaded = any(isinstance(each, n.Run) for each in plain.body)
                unused[location] = "it has no cluster" if is_loaded else _NO_LOAD
                if is_loaded or in_stack or line:
                    loaded = plain if is_loaded else _with_idle_period(plain)
                    base = self._base_scenario(loaded, plan, model, names, finder)
                    bases.append(replace(base, written=written))
            if bases := [base for base in bases if base.fault_models]:
                del unused[location]
                yield from bases

    def _written(self, case: n.Scenario, parts: Sequence[m.Part]) -> WrittenPlan:
        def injects(use: m.FaultUse) -> bool:
            inner = m.walk_scenario(self._plan, use)
            return any(isinstance(each, m.FaultInjection) for each in inner)

        blocks = (each.name for each in parts if isinstance(each, m.FaultUse) and injects(each))
        sources = self._facts.sources
        return WrittenPlan.of(sources[self._plan.path], SyntaxPrinter(sources).text(case), blocks)

    def _expand(
        self, node: n.Scenario, scenario: m.Scenario
    ) -> Iterator[tuple[n.Scenario, m.Plan]]:
        """Yield each case of a scenario, with the model of a plan that contains only that case."""
        if not node.loops and not scenario.cases:
            yield node, self._plan
            return
        facts, path = self._facts, self._plan.path
        for values in selected_cases(node, scenario):
            text = SyntaxPrinter(facts.sources).file_with(with_values(node, values))
            plan = Build(EditedInputs(facts.root, {path: text}), None, facts.build.config).model(
                path
            )
            if plan is not None:
                yield with_taken_values(node, values), plan

    def _base_scenario(
        self,
        node: n.Scenario,
        plan: m.Plan,
        scenario: m.Scenario,
        names: PlanNamespace,
        finder: ActionFinder,
    ) -> BaseScenario:
        has_faults, clusters = bool(faults_of(plan, scenario)), clusters_of(plan, scenario)
        invariants = self._facts.invariants.for_clusters(clusters, names.clusters)
        selected = [each for each in select_statements(node, has_faults) if each not in invariants]
        runs = [each for each in selected if isinstance(each, n.Run)]
        named = {
            each.id: self._symbols.find(each.id, "workload")
            for run in runs
            for each in run.workloads
        }
        suites = [name for name, e in named.items() if e and isinstance(e.model, m.Suite)]
        target = max(
            load_candidates(runs, suites),
            key=lambda e: (bool(e.body), seconds_of(e.duration) or COUNTED_LOAD_SECONDS),
        )
        repeats = loads_of_faults(node, target) if len(runs) > 2 and is_stack(clusters) else ()
        selected = [each for each in selected if id(each) not in repeats]
        steps = _Steps(node, invariants, has_faults, is_stack(clusters))
        for statement in selected:
            if not isinstance(statement, n.AfterScenario):
                steps.add(statement, is_target=statement is target)
        # Shrinking removes checks, and only some trials include the scenario's own faults.
        always: list[n.Node] = [*each.workloads for each in runs]
        retaining = list(retaining_steps(plan, scenario, names, always))
        selected[:0] = retaining
        own = [each for each in node.body if isinstance(each, _OWN)]
        roots = (*own, *(part for each in selected for part in retained_parts(each)))
        declarations = self._needed_declarations(roots, plan)
        services = [*services_of(plan, clusters), *m.upgraded_services(plan, scenario)]
        workloads = list(workloads_of(plan, scenario))
        header = self._file.tree.header.body if self._file.tree.header else ()
        paths = {each.span.path for each in (node, *invariants)}
        sources = {path: self._facts.sources[path] for path in paths}
        kept = [e for s in steps.steps for e in (s.invariants if isinstance(s, Load) else (s,))]
        notes = explain_checks(node, (*invariants, *kept), SyntaxPrinter(sources), has_faults)
        flow_notes = tuple(explain_flow_checks(plan, workloads))
        accepted = self._accepted_advisories(scenario)
        models = build_fault_models(
            plan,
            scenario,
            self._facts.tested_faults,
            self._config,
            allows_crash=AdvisoryKind.CRASH in dict(accepted),
        )
        models = names.fault_models(with_compose_links(models, self._file), [*always, *retaining])
        operations = tuple(sent_operations(self._facts.build, plan, target, names.translate))
        libraries = tuple(names.uses((*roots, *declarations)))
        uses = tuple(map(names.unhidden, libraries))
        base = BaseScenario(
            plan=plan.path,
            line=node.span.line,
            title=scenario.name,
            header=tuple(
                each for each in header if _has_keyword(each, "owner", "tags", "severity", "stress")
            ),
            uses=uses,
            declarations=declarations,
            settings=tuple(
                each
                for each in node.body
                if isinstance(each, _OWN)
                or _has_keyword(each, "mortal", "stress", "only on", "skip on")
            ),
            covers=next(
                (e for e in node.body if isinstance(e, n.Ids) and e.word == "covers"), None
            ),
            steps=(*retaining, *steps.steps),
            target_index=len(retaining) + steps.target_index,
            invariants=invariants,
            fault_models=tuple(models),
            services=frozenset(each.key for each in services),
            planted_bugs=frozenset(plant.name for each in services for plant in each.plants),
            uses_local_files=uses != libraries
            or any(map(_may_name_file, walk((roots, declarations)))),
            routes_to_any_node=any(
                getattr(plan.declaration(each.client.key), "route", "") == "any"
                for each in workloads
            ),
            is_rate_limited=all(e.rate or (e.is_implied and target.rate) for e in workloads),
            own_schedule=tuple(self._own_schedule(target)),
            upgrades=upgrade_entry(target),
            clean_up=clean_up_of(node),
            actions=tuple(finder.actions_in(target, kept)),
            library_incidents=frozenset(library_incidents(plan, scenario)),
            inferred_checks=frozenset(steps.inferred_checks),
            sources=sources,
            has_faults=has_faults,
            planned_workloads=tuple(e for e in declarations if isinstance(e, n.Workload)),
            notes=(*notes, *flow_notes, *explain_suites(suites, runs, target)),
            has_flow_checks=bool(flow_notes),
            operations=operations,
            suites=frozenset(suites),
            concurrent_checks=frozenset(
                each.span
                for block in walk(self._file.tree)
                if isinstance(block, n.Together)
                for each in filter(is_cross_service_check, block.body)
            ),
            declared_names=frozenset(
                filter(
                    None,
                    (declared_name(e) for f in self._file.reach() for e in f.tree.declarations),
                )
            ),
            watch_seconds=planned_watch(selected),
            accepted_advisories=accepted,
        )
        entries = (*base.own_schedule, base.upgrades, *(each.entry for each in base.actions))
        omitted = finder.left_out(
            [*kept, *(e for each in entries if each for e in each.statements)]
        )
        base = replace(base, omitted_actions=omitted)
        return with_suites_as_invariants(base) if suites else base

    def _accepted_advisories(self, scenario: m.Scenario) -> tuple[tuple[AdvisoryKind, str], ...]:
        """The nearest `allow` gives the reason. One without a reason accepts nothing."""
        declarations = (e for file in self._file.reach() for e in file.tree.declarations)
        lines = (each for each in declarations if isinstance(each, n.Allow))
        of_files = resolve_suppressions(self._facts.build.analyzer.resolver, lines)
        reasons: dict[AdvisoryKind, str] = {}
        for each in (*scenario.allows, *of_files):
            if each.rule in ADVISORY_NAMES and each.reason.strip():
                reasons.setdefault(AdvisoryKind(each.rule), " ".join(each.reason.split()))
        return tuple(reasons.items())

    def _own_schedule(self, run: n.Run) -> Iterator[ScheduledFault]:
        """Yield the actions during a load, except checks and faults that planc.yaml overrides."""
        config = self._config
        restricted = config.get("faults") or config.get("without") or config.get("down") is not None
        # Faults that end their own load may not fit into another duration.
        is_open = run.duration is not None and run.duration.span == GENERATED
        for each in run.body:
            at, body = (
                (seconds_of(each.when), each.body) if isinstance(each, n.At) else (0.0, (each,))
            )
            excluded = has_inner_times(each, self._symbols) or any(
                isinstance(part, _CHECKS_AND_MARKS) or ((restricted or is_open) and is_fault(part))
                for part in walk(each)
            )
            if at is None or excluded or not body or has_upgrade(each):
                continue
            seconds = 0.0
            if len(body) == 1 and isinstance(fault := body[0], n.Fault):
                seconds = _final_duration(fault)
                body = (with_fields(fault, span=GENERATED, duration=None),) if seconds else body
            yield ScheduledFault(int(at * 1000), int(seconds * 1000), body, from_scenario=True)

    def _needed_declarations(self, roots: Sequence[n.Node], plan: m.Plan) -> tuple[n.Node, ...]:
        """Return the plan's declarations that some nodes depend on, in source order."""
        declarations = [*self._file.tree.declarations, *self._implied_declarations(plan)]
        extensions = [each for each in self._file.tree.declarations if isinstance(each, n.Extend)]
        needed: set[str] = set()
        pending = [*roots, *extensions]
        while pending:
            for name in names_in(pending.pop()):
                if name not in needed:
                    needed.add(name)
                    pending += (each for each in declarations if declared_name(each) == name)
        return tuple(
            each
            for each in declarations
            if isinstance(each, n.Extend) or declared_name(each) in needed
        )

    def _implied_declarations(self, plan: m.Plan) -> Iterator[n.Node]:
        """Spell out the plan's defaults, so that a trial can vary them."""
        for symbol in self._symbols.implied.values():
            if symbol.file is self._symbols and plan.find(symbol.key):
                yield printable(symbol)


class _Steps:
    """Converts the selected statements of a scenario into the steps of a base scenario."""

    def __init__(
        self, scenario: n.Scenario, invariants: Container[n.Node], has_faults: bool, in_stack: bool
    ) -> None:
        self.steps: list[Step] = []
        self.target_index = 0
        self.inferred_checks: list[n.Node] = []
        self._invariants = invariants
        self._has_faults = has_faults
        self._in_stack = in_stack
        self._is_guess = not any(map(is_declared, walk(scenario)))
        set_up = takewhile(lambda each: not isinstance(each, n.Run), scenario.body)
        self._awaited = [each.condition for each in set_up if isinstance(each, n.WaitUntil)]
        self._variables = {*written_names(each) for each in scenario.body}

    def add(self, statement: n.Node, *, is_target: bool) -> None:
        if is_target:
            self.target_index = len(self.steps)
        if isinstance(statement, n.Run):
            self.steps.append(self._load(statement))
            # The length of the load varies, so its invariants across services follow it instead.
            timed = (e for s in statement.body for e in (s.body if isinstance(s, n.At) else (s,)))
            self.steps += map(_with_longer_bound, filter(is_cross_service_check, timed))
        elif is_cross_service_check(statement):
            self.steps.append(_with_longer_bound(statement))
        elif (
            isinstance(statement, n.Abort | n.Mark)
            or is_history_check(statement)
            or not any(isinstance(e, Load) for e in self.steps)
        ):
            self.steps.append(statement)
        else:
            declared = has_declared(statement)
            step = statement if declared else self._with_recovery_time(statement)
            if not isinstance(step, n.Wait | n.Eventually) and _SETTLE not in self.steps:
                self.steps.append(_SETTLE)
            self.steps.append(step)
            if isinstance(step, n.Expect | n.Eventually) and not declared:
                self.inferred_checks.append(step)

    def _load(self, run: n.Run) -> Load:
        watches = watches_in(run.body, self._has_faults)
        invariants = tuple(each for each in watches if each not in self._invariants)
        seconds = (seconds_of(run.duration) or DEFAULT_LOAD_SECONDS) if run.duration else None
        return Load(run.workloads, seconds, run.rate, invariants, settings=run.settings)

    def _with_recovery_time(self, statement: n.Node) -> n.Node:
        """Adapt a statement after the load, so that the nodes have time to recover."""
        holds = holds_under_any_faults(statement, self._variables, self._has_faults)
        # What worked before the load must work again.
        has_held = isinstance(statement, n.Eventually) and statement.condition in self._awaited
        holds = holds or (self._in_stack and (has_held or is_recovery_check(statement)))
        holds = holds and self._is_guess
        match statement:
            case n.Eventually(within=n.Name()) if holds and self._in_stack:
                return statement
            case n.Eventually() | n.WaitUntil():
                if not holds:
                    return _SETTLE
                condition, within = statement.condition, seconds_of(statement.within) or 0.0
            case n.Expect(expectation=n.ExpectCondition() as expectation) if holds:
                condition, within = expectation.condition, 0.0
            case n.Wait() if (seconds_of(statement.duration) or _SETTLE_SECONDS) < _SETTLE_SECONDS:
                return _SETTLE
            case _:
                return statement
        return n.Eventually(
            GENERATED, quantity(round(max(within, MIN_RECOVERY_SECONDS)), "s"), condition
        )


def _with_idle_period(scenario: n.Scenario) -> n.Scenario:
    """Insert a `run` without workloads before the checks, as the time for generated faults."""
    body = scenario.body
    checks = (at for at, each in enumerate(body) if isinstance(each, n.Expect | n.Eventually))
    at = next(checks, len(body))
    idle = n.Run(GENERATED, (), quantity(DEFAULT_LOAD_SECONDS, "s"), None, ())
    return with_fields(scenario, body=(*body[:at], idle, *body[at:]))


def _with_longer_bound(check: n.Node) -> n.Node:
    """Give an invariant across services the time that services need to recover from any fault."""
    assert isinstance(check, n.Expect)
    assert isinstance(check.expectation, n.ExpectAppears | n.ExpectAgrees)
    seconds = seconds_of(check.expectation.within) or MIN_RECOVERY_SECONDS
    if check.invariant or seconds >= MIN_RECOVERY_SECONDS:
        return check
    within = quantity(round(MIN_RECOVERY_SECONDS), "s")
    return with_fields(check, expectation=with_fields(check.expectation, within=within))


def _may_name_file(node: n.Node) -> bool:
    match node:
        case n.Values(kind="python") | n.Generated(form="python"):
            return True
        case n.Call(function=n.Name(id="schema_file")):
            return True
        case n.HttpCall():
            return node.multipart is not None
    return isinstance(node, _MAY_NAME_FILES) or _has_keyword(node, "chart", "manifests")


def _has_keyword(node: n.Node, *keywords: str) -> bool:
    return isinstance(node, n.Setting | n.Ids) and node.word in keywords


def _final_duration(fault: n.Fault) -> float:
    """Return the seconds of a literal `for` that ends the statement, or 0 without one."""
    if fault.duration and fault.every and fault.every.span.start > fault.duration.span.start:
        return 0.0
    return seconds_of(fault.duration) or 0.0
