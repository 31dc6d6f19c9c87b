"""The list of all that decides a scenario's verdict besides the statements on its timeline.

The rows come from the runtime's tables in `planc_vocabulary`. The causes of exemptions are those
that `planc diff` finds.
"""

from collections.abc import Collection, Iterator
from dataclasses import replace

from planc import model as m
from planc.model.scenario_facts import facts_of, row_details, services_of, with_sent_operations
from planc.source.span import Span
from planc.tools.diff.recovery.comparison import rows_of
from planc.tools.diff.recovery.exemption_rules import RULES, TracedTest
from planc.tools.diff.recovery.scenario_trace import trace
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc.tools.show import checklist_terms as terms
from planc.tools.show.checklist_terms import ChecklistEntry, Role
from planc.tools.show.diagram_model import Diagrams
from planc.tools.show.load_prose import RUNS, setup_of, stress_limits
from planc.tools.show.text_formatting import SourceText
from planc_vocabulary.additions import additions_for
from planc_vocabulary.allowances import STOPPED_FLOWS
from planc_vocabulary.faults import FAULTS, HEALED_BY_START, VERSION_CHANGES
from planc_vocabulary.implied_checks import IMPLIED_CHECKS, OF_LOCKS, Has, exit_permission
from planc_vocabulary.measures import ERROR_MEASURES
from planc_vocabulary.overlaps import ADVISORY, JOB
from planc_vocabulary.phrases import join_words
from planc_vocabulary.recovery_exemptions import EXEMPTIONS, NO_LOAD, REMOVING, Checked, Exemption
from planc_vocabulary.scenario_facts import Feature
from planc_vocabulary.scenario_runs import Run, runs_for
from planc_vocabulary.verdict_tags import VERDICT_TAGS, verdict_tags_among

_CHECKS = (
    *(m.Expect, m.Eventually, m.Always, m.Never, m.Stays),
    *(m.WaitUntil, m.RepeatUntil, m.Within),
)
_OF_DATA = {Feature.HISTORY, Feature.DURABILITY, Feature.APPEARS, Feature.AGREES}


def with_checklists(diagrams: Diagrams, plan: m.Plan, revision: Revision) -> Diagrams:
    """Give each timeline of a plan the entries for all cases of its scenario."""
    timelines = []
    for scenario, timeline in zip(plan.scenarios, diagrams.timelines, strict=True):
        entries = _Checklist(revision, plan, scenario).entries({e.label for e in timeline.bars})
        timelines.append(replace(timeline, checklist=tuple(dict.fromkeys(entries))))
    return replace(diagrams, timelines=tuple(timelines))


class _Checklist:
    def __init__(self, revision: Revision, plan: m.Plan, scenario: m.Scenario) -> None:
        self.plan = plan
        self.scenario = scenario
        self.source_text = SourceText(revision.snapshot.sources)
        self.facts = facts_of(plan, scenario)
        self.runs = runs_for(self.facts, stress=plan.stress_of(scenario) is not False)
        self.services = services_of(plan, scenario)
        self.parts = [*with_sent_operations(plan, scenario), *_called_operations(plan, scenario)]
        self.tests = [
            TracedTest(revision, plan, scenario, trace(revision, scenario, row))
            for row in rows_of(revision, scenario)
        ]

    def entries(self, drawn: Collection[str]) -> Iterator[ChecklistEntry]:
        for part in self.parts:
            if isinstance(part, _CHECKS) and self.source_text.of(part.span) not in drawn:
                yield ChecklistEntry(Role.CHECKS, terms.NESTED_CHECK.name, self.quoted(part.span))
        has = self.contents()
        for check in IMPLIED_CHECKS:
            if check.applies(has):
                yield ChecklistEntry(
                    Role.CHECKS if check.can_fail else Role.REQUIRES, check.name, check.rule
                )
        if Has.LOAD in has:
            for run in self.runs:
                yield ChecklistEntry(Role.RUNS, f"{run} run", f"it {RUNS[run]}")
        for added in additions_for(self.facts, setup_of(self.plan, self.scenario, self.facts)):
            yield ChecklistEntry(Role.ADDS, f"{added.kind}s", added.description)
        for name, tag in verdict_tags_among((*self.plan.tags, *self.scenario.tags)).items():
            yield ChecklistEntry(Role.TAG, name, tag.effect)
        of_rows = {*row.tags for row in row_details(self.scenario)}
        for name in sorted(of_rows & VERDICT_TAGS.keys()):
            yield ChecklistEntry(
                Role.TAG, name, f"in the rows with this tag, {VERDICT_TAGS[name].effect}"
            )
        for term, cause in (*self.allowed_exits(), *self.accepted_results(), *self.omitted_runs()):
            yield ChecklistEntry(Role.EXEMPTS, term.name, cause)
        for exemption in EXEMPTIONS:
            if has & exemption.concerns:
                yield from (
                    ChecklistEntry(Role.EXEMPTS, exemption.name, e) for e in self.causes(exemption)
                )

    def contents(self) -> Has:
        facts = self.facts
        clusters = (*map(self.plan.find, self.scenario.clusters), *self.scenario.own_clusters)
        checked = {*test.checked for test in self.tests}
        loaded = (test for test in self.tests if test.trace.loads)
        left = {each.kind for test in loaded for each in test.trace.faults if test.is_left(each)}
        may_exit = self.scenario.mortal or any(each.mortal for each in self.services)
        return (
            Has.NODES.given(clusters)
            | Has.LOAD.given(facts.workloads)
            | Has.FLOW.given(Checked.FLOW in checked)
            | Has.COMMAND.given(Checked.COMMAND in checked)
            | (Has.FAULT if facts.faults else Has(0))
            | Has.RESTART.given(facts.faults & (HEALED_BY_START | VERSION_CHANGES))
            | Has.ABSENCE.given(left & REMOVING or may_exit)
            | Has.STRESS.given(Run.STRESS in self.runs)
            | Has.ERROR_LIMIT.given(facts.measures & ERROR_MEASURES)
            | Has.CHECK_OF_DATA.given(facts.features & _OF_DATA)
            | Has.RESTART_POLICY.given(
                any(_policy(each) != "no" or _compose_policy(each) for each in self.services)
            )
            | Has.RELEASE.given(any(isinstance(e, m.Cluster) and e.pods for e in clusters))
        )

    def allowed_exits(self) -> Iterator[tuple[terms.Term, str]]:
        for service in (each for each in self.services if not each.job):
            if setting := _compose_policy(service):
                place = f"{setting.span.path}:{setting.span.line}"
                yield terms.ALLOWED_EXIT, f"if the policy in {place} restarts {service.name}"
            # A policy may be used up, and `mortal` then still applies.
            for policy in (_policy(service), "no"):
                if cause := exit_permission(
                    service.name,
                    restart=policy,
                    is_mortal=service.mortal,
                    in_mortal=self.scenario.mortal,
                ):
                    yield terms.ALLOWED_EXIT, cause
        for part in self.parts:
            if isinstance(part, m.FaultInjection) and FAULTS[part.name].may_kill:
                yield terms.ALLOWED_EXIT, f"{self.quoted(part.span)} can kill its nodes"

    def accepted_results(self) -> Iterator[tuple[terms.Term, str]]:
        if self.scenario.xfail:
            yield terms.KNOWN_BUG, f'the scenario says `xfail "{self.scenario.xfail}"`'
        for reason in dict.fromkeys(row.xfail for row in row_details(self.scenario) if row.xfail):
            yield terms.KNOWN_BUG, f'a row says `xfail "{reason}"`'
        for part in self.parts:
            if isinstance(part, m.Markable) and part.xfail:
                yield terms.KNOWN_BUG, self.quoted(part.span)
            elif isinstance(part, m.KnownHarm) and part.harm not in (ADVISORY, JOB):
                yield terms.ALLOWED_HARM, self.quoted(part.span)
        if self.scenario.allows_idle_faults:
            yield terms.IDLE_FAULTS, "the scenario says `allow idle-faults`"
        for line in (each for each in self.scenario.allows if each.rule == STOPPED_FLOWS):
            yield terms.ALLOWED_STOPS, self.quoted(line.span)
        if self.facts.properties & OF_LOCKS:
            for client in self.plan.declarations:
                if isinstance(client, m.Client) and client.has_sessions:
                    lease = f"lease for {client.lease:g}s per session"
                    yield terms.SESSION_EXPIRY, f"the client `{client.name}` says `{lease}`"

    def omitted_runs(self) -> Iterator[tuple[terms.Term, str]]:
        scenario = self.scenario
        if self.facts.workloads:
            for limit in stress_limits(self.plan, scenario, self.runs):
                yield terms.LESS_STRESS, _as_clause(limit)
        if scenario.only_on:
            yield terms.SKIPPED_BACKEND, f"it runs only on {join_words(list(scenario.only_on))}"
        for backend, reason in scenario.skip_on:
            yield terms.SKIPPED_BACKEND, f'{backend}, because of "{reason}"' if reason else backend

    def causes(self, exemption: Exemption) -> Iterator[str]:
        """Yield what is exempt and why. Without a rule, only the service's answers decide that."""
        condition = _as_clause(exemption.condition.partition(". ")[0])
        effect = f"the check of recovery leaves out {exemption.scope}"
        if exemption is NO_LOAD and self.has_only_calls():
            yield f"if {condition}, {effect}"
        for test in (each for each in self.tests if each.checked & exemption.covers):
            if exemption not in RULES:
                yield f"if {condition}, {effect}"
                continue
            for cause in RULES[exemption].find(test, exemption):
                place = f", as with {self.quoted(cause.lines[-1])}" if cause.lines else ""
                yield f"if {condition}{place}, {effect}"

    def has_only_calls(self) -> bool:
        has_calls = any(isinstance(each, m.ClientCall | m.HttpCall) for each in self.parts)
        return has_calls and not all(each.trace.loads for each in self.tests)

    def quoted(self, span: Span) -> str:
        return f"`{self.source_text.of(span, 120)}` ({span.path.rpartition('/')[2]}:{span.line})"


def _policy(service: m.Service) -> str:
    return service.restart.when if service.restart else "no"


def _compose_policy(service: m.Service) -> m.ComposeSetting | None:
    """Return the setting whose value, which may have variables, the runtime takes as a policy."""
    if service.compose and _policy(service) == "no":
        for each in service.compose.settings:
            if each.key == "restart" or (
                each.key == "deploy" and "restart_policy" in each.spelling
            ):
                return each
    return None


def _called_operations(plan: m.Plan, scenario: m.Scenario) -> Iterator[m.Part]:
    for call in m.walk_scenario(plan, scenario):
        if isinstance(call, m.ClientCall) and isinstance(
            client := plan.find(call.client.key), m.Client
        ):
            yield from m.walk(client.operation(call.operation))


def _as_clause(sentence: str) -> str:
    return sentence[0].lower() + sentence[1:].removesuffix(".")
