"""Entry point of the semantic diff, which compares two revisions of a project's plans and returns
the list of changes.

match entities -> compare headers, scenarios and declarations -> attribute changes to `let`
               -> find the affected scenarios -> find new exemptions from recovery
               -> merge the changes of one edit -> apply the acceptances -> sort
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace

from planc import model as m
from planc.diagnostics import Diagnostic
from planc.model.scenario_facts import services_of
from planc.source.span import Span
from planc.tools.diff.acceptance.acceptances import with_acceptances
from planc.tools.diff.acceptance.accepted_advisories import compare_accepted_advisories
from planc.tools.diff.acceptance.removal_allowlist import Removals
from planc.tools.diff.change import (
    DIFFERENT,
    NEUTRAL,
    STRONGER,
    WEAKER,
    Change,
    ScenarioRef,
    Verdict,
)
from planc.tools.diff.change_collector import Differ, PendingChange, Scope
from planc.tools.diff.change_contents import Contents
from planc.tools.diff.check_code.comparison import compare_check_code, compare_pytest
from planc.tools.diff.check_code.renaming import with_current_references
from planc.tools.diff.declarations.declaration_comparison import compare as compare_declarations
from planc.tools.diff.declarations.entity_matching import LocatedScenario, Matches, identify
from planc.tools.diff.declarations.renamed_operations import with_current_names
from planc.tools.diff.files import referenced_code_comparison
from planc.tools.diff.files.command_file_comparison import OwnerPair, compare_command_files
from planc.tools.diff.files.config_comparison import compare as compare_settings
from planc.tools.diff.files.coverage_comparison import compare_coverage
from planc.tools.diff.files.doubles import files_of_doubles
from planc.tools.diff.recovery.comparison import with_new_exemptions
from planc.tools.diff.repeated_changes import merged
from planc.tools.diff.revisions.declaration_usage import DeclarationUsage
from planc.tools.diff.revisions.revision_snapshot import Revision, Snapshot
from planc.tools.diff.scenarios.scenario_comparison import (
    compare_inherited,
    compare_runs,
    compare_severities,
    compare_simulators,
    compare_stress,
    text_of_seed,
)
from planc.tools.diff.scenarios.scenario_comparison import compare_scenario as compare_scenarios
from planc.tools.diff.scenarios.tag_comparison import compare_tags
from planc.tools.diff.statements.statement_comparison import compare_statements
from planc_host.path_containment import is_below


@dataclass(frozen=True)
class BrokenPlan:
    """A plan that was not compared because it has errors in one revision."""

    path: str
    side: str
    """"previous" or "current"."""
    diagnostics: tuple[Diagnostic, ...]


@dataclass(frozen=True)
class Comparison:
    """The changes, ordered by file and line, and the plans that could not be compared."""

    changes: tuple[Change, ...]
    broken: tuple[BrokenPlan, ...] = ()
    titles: tuple[tuple[str, str], ...] = ()
    """The path and the title of every plan."""

    def count(self, verdict: Verdict) -> int:
        return sum(each.verdict is verdict for each in self.changes)

    def only(self, paths: Iterable[str]) -> Comparison:
        """Return only the changes that are in some files or folders, or that affect them."""
        wanted = tuple(paths)
        if "" in wanted:  # The project itself.
            return self

        def is_selected(path: str) -> bool:
            return any(is_below(path, each, or_same=True) for each in wanted)

        changes = tuple(
            each for each in self.changes
            if any(is_selected(path) for path in (each.plan, each.span.path, *each.plans))
        )  # fmt: skip
        broken = tuple(each for each in self.broken if is_selected(each.path))
        return Comparison(changes, broken, self.titles)


def compare(old: Snapshot, new: Snapshot) -> Comparison:
    """Compare the meaning of two snapshots."""
    broken = [BrokenPlan(path, side, found)
              for side, snapshot in (("previous", old), ("current", new))
              for path, found in sorted(snapshot.broken.items())]  # fmt: skip
    excluded = {each.path for each in broken}
    old = with_current_references(old, new)
    sides = Revision(_without(old, excluded)), Revision(_without(new, excluded))
    matches = identify(*sides)
    if renamed := with_current_names(*sides, matches):
        sides = Revision(renamed), Revision(sides[1].snapshot)
        matches = identify(*sides)
    changes = _Comparator(*sides, matches).changes()
    titles = {plan.path: plan.title for side in sides for plan in side.snapshot.plans.values()}
    return Comparison(tuple(changes), tuple(broken), tuple(sorted(titles.items())))


def _without(snapshot: Snapshot, paths: set[str]) -> Snapshot:
    plans = {path: plan for path, plan in snapshot.plans.items() if path not in paths}
    return replace(snapshot, plans=plans)


class _Comparator:
    def __init__(self, old: Revision, new: Revision, matches: Matches) -> None:
        self.old = old
        self.new = new
        self.matches = matches
        old.settled = new.settled = True
        self.contents = Contents(old, new)
        self.reaches = (DeclarationUsage(old), DeclarationUsage(new))
        self.now = {
            ScenarioRef(a.plan.path, a.scenario.name): ScenarioRef(b.plan.path, b.scenario.name)
            for a, b in self.matches.scenario_pairs
            if a and b
        }
        self._scenarios = {
            ScenarioRef(b.plan.path, b.scenario.name): b
            for _, b in self.matches.scenario_pairs
            if b
        }
        self._added = self._scenarios.keys() - self.now.values()
        self._parts: dict[ScenarioRef, list[m.Part]] = {}
        self.found: list[Change] = []
        self.by_let: dict[tuple[str, Verdict], list[Change]] = {}

    def changes(self) -> list[Change]:
        for one, other in self.matches.plans:
            if one and other:
                self.header(one, other)
        for before, after in self.matches.scenario_pairs:
            self.scenario_ref(before, after)
        for old, new in self.matches.declarations:
            self.declaration(old, new)
        self.lets()
        self.files_of_services()
        self.found += compare_check_code(self.old, self.new, self.reaches[1], self.matches.files)
        self.found += compare_coverage(self.old.snapshot.coverage, self.new.snapshot.coverage)
        self.found += compare_pytest(self.old.snapshot, self.new.snapshot)
        for before, after in self.matches.scenario_pairs:
            if before and after:
                self.found = with_new_exemptions(self.found, (self.old, self.new), before, after)
        self.found += compare_accepted_advisories(
            self.old.snapshot, self.new.snapshot, self.matches
        )
        removals = Removals.between(self.old, self.new)
        judged = (self.unless_only_new(_with_caveat(each)) for each in merged(self.found))
        found = [self.allowed(each, removals) for each in judged]
        settings = compare_settings(self.old.snapshot.settings, self.new.snapshot.settings)
        listed = (*removals.listed(found), *settings)
        in_order = sorted([*found, *listed], key=_sort_key)
        named = with_acceptances(in_order, self.old.snapshot, self.new.snapshot)
        return sorted(named, key=_sort_key)

    def unless_only_new(self, change: Change) -> Change:
        """A change cannot weaken a scenario that did not exist."""
        if change.is_unproven and change.reaches and self._added.issuperset(change.reaches):
            subject = f"{change.subject} (only new scenarios use it)"
            return change.changed(verdict=NEUTRAL, subject=subject)
        return change

    @staticmethod
    def allowed(change: Change, removals: Removals) -> Change:
        return change.changed(allowed=removals.accept(change)) if change.is_unaccepted else change

    def keep(
        self,
        found: Iterable[PendingChange],
        owner: m.Item,
        scenario_pairs: Sequence[ScenarioRef] = (),
        **where: object,
    ) -> None:
        """Record changes under their own location, or under the `let` that causes them."""
        for each in found:
            reasons = (
                each.caveat(self.parts(scenario_ref))
                for scenario_ref in scenario_pairs
                if each.caveat
            )
            change = each.change.changed(caveat=next(filter(None, reasons), ""), **where)
            change = change.changed(content=self.contents.of(each, owner))
            if each.let:
                self.by_let.setdefault((each.let, change.verdict), []).append(change)
            else:
                self.found.append(change)

    def parts(self, scenario_ref: ScenarioRef) -> list[m.Part]:
        """Return all parts of a current scenario, or none if it was removed."""
        if scenario_ref not in self._parts:
            found = self._scenarios.get(scenario_ref)
            self._parts[scenario_ref] = _parts_of(found) if found else []
        return self._parts[scenario_ref]

    def files_of_services(self) -> None:
        reported: set[str] = set()
        doubles = files_of_doubles(self.old) | files_of_doubles(self.new)
        for change, paths in referenced_code_comparison.compare(
            self.old, self.new, self.reaches[1], self.matches.files, doubles
        ):
            self.found.append(change)
            reported.update(paths)
        owners = [OwnerPair(a, b, self.reached(a.key, b.key)) for a, b in self.matches.declarations]
        owners += (
            OwnerPair(a.scenario, b.scenario, (ScenarioRef(b.plan.path, b.scenario.name),))
            for a, b in self.matches.scenario_pairs
            if a and b
        )
        self.found += compare_command_files(self.old, self.new, owners, reported, doubles)

    # --- plans ----------------------------------------------------------------------------------

    def header(self, old: m.Plan, new: m.Plan) -> None:
        differ = Differ(self.old, self.new, compare_statements)
        lines = (_line(old.path, old.line), _line(new.path, new.line))
        compare_tags(differ, old.tags, new.tags, (None, None))
        compare_severities(differ, old.severity, new.severity, (None, None))
        if old.seed != new.seed:
            texts = (text_of_seed(old.seed), text_of_seed(new.seed))
            differ.add(DIFFERENT, "seed", "the seed", texts=texts)
        compare_simulators(differ, old, new, (None, None))
        if differ.differ_unranked(old, new, Scope()):
            differ.add(DIFFERENT, "header", "a setting")
        for field_name, before, after in (
            ("owner", old.owner, new.owner),
            ("about", old.about, new.about),
        ):
            if before != after:
                differ.add(NEUTRAL, "header", f"`{field_name}`", texts=(before, after))
        for each in differ.found:
            change = each.change.changed(old_span=lines[0], new_span=lines[1])
            self.found.append(change.changed(plan=new.path, subject=f"{change.subject} (plan)"))

    # --- scenarios ------------------------------------------------------------------------------

    def scenario_ref(self, old: LocatedScenario | None, new: LocatedScenario | None) -> None:
        if old and new:
            differ = Differ(self.old, self.new, compare_statements)
            severities = (old.plan.severity, new.plan.severity)
            compare_scenarios(differ, old.scenario, new.scenario, severities)
            stress = (old.plan.stress_of(old.scenario), new.plan.stress_of(new.scenario))
            compare_stress(differ, *stress, (old.scenario, new.scenario))
            compare_runs(differ, old, new)
            if self.matches.files.get(old.plan.path) != new.plan.path:
                compare_inherited(differ, old, new)
            location = {
                "plan": new.plan.path,
                "scenario": new.scenario.name,
                "head": new.scenario.title.span,
            }
            self.keep(
                differ.found,
                new.scenario,
                [ScenarioRef(new.plan.path, new.scenario.name)],
                **location,
            )
        elif old:
            name, path = old.scenario.name, self.matches.files.get(old.plan.path, old.plan.path)
            self.found.append(Change(WEAKER, "scenario", "scenario", f'"{name}"', "",
                                     old.scenario.span, None, path))  # fmt: skip
        elif new:
            name = new.scenario.name
            self.found.append(Change(STRONGER, "scenario", "scenario", "", f'"{name}"',
                                     None, new.scenario.span, new.plan.path))  # fmt: skip

    # --- shared declarations ---

    def declaration(self, old: m.AnyDeclaration, new: m.AnyDeclaration) -> None:
        differ = Differ(self.old, self.new, compare_statements)
        compare_declarations(differ, old, new)
        if not differ.found:
            return
        reached = self.reached(old.key, new.key)
        if not reached:
            differ.found = [
                PendingChange(each.change.changed(verdict=NEUTRAL), each.let)
                for each in differ.found
            ]
        self.keep(differ.found, new, reached, plan=new.key.partition("#")[0], reaches=reached)

    def reached(self, old: str, new: str) -> tuple[ScenarioRef, ...]:
        """Return the current names of the scenarios that use a declaration in either revision."""
        before = [self.now.get(each, each) for each in self.reaches[0].of(old)]
        found = dict.fromkeys([*self.reaches[1].of(new), *before])
        return tuple(sorted(found, key=lambda each: (each.plan, each.scenario)))

    def lets(self) -> None:
        """Report each changed `let` once for each verdict that the change causes."""
        reported = set()
        former = {b.key: a for a, b in self.matches.declarations}
        for (key, verdict), changes in self.by_let.items():
            reported.add(key)
            old, new = former[key], self.new.declarations[key]
            subjects = ", ".join(dict.fromkeys(each.subject for each in changes))
            caveat = next((each.caveat for each in changes if each.caveat), "")
            self.let(verdict, old, new, f" ({subjects})", caveat)
        for old, new in self.matches.declarations:
            if isinstance(old, m.Let) and isinstance(new, m.Let) and new.key not in reported:
                differ = Differ(self.old, self.new, compare_statements)
                reached = self.reached(old.key, new.key)
                if not reached and differ.old_canon.of(old.value, {}) != differ.new_canon.of(
                    new.value, {}
                ):
                    self.let(NEUTRAL, old, new, " (affects no scenario)")

    def let(
        self,
        verdict: Verdict,
        old: m.AnyDeclaration,
        new: m.AnyDeclaration,
        where: str,
        caveat: str = "",
    ) -> None:
        assert isinstance(old, m.Let)
        assert isinstance(new, m.Let)
        change = Change(
            verdict,
            "let",
            f"`{new.name}`{where}",
            self.old.text(old.value.span),
            self.new.text(new.value.span),
            old.span,
            new.span,
            plan=new.key.partition("#")[0],
            reaches=self.reached(old.key, new.key),
            caveat=caveat,
            content=self.contents.of_let(new),
        )
        self.found.append(change)


def _parts_of(found: LocatedScenario) -> list[m.Part]:
    plan, scenario = found.plan, found.scenario
    return [*m.walk_scenario(plan, scenario), *services_of(plan, scenario)]


def _with_caveat(change: Change) -> Change:
    """Turn a stronger change that can hide a defect into a different one, and add the reason."""
    if not change.caveat:
        return change
    return change.changed(verdict=DIFFERENT, subject=f"{change.subject} (but {change.caveat})")


def _line(path: str, line: int) -> Span:
    return Span(path, 0, 0, line, 1, line, 1)


def _sort_key(change: Change) -> tuple[object, ...]:
    span = change.span
    return (change.plan, span.path, span.line, span.column, change.verdict, change.kind,
            change.subject, change.old, change.new)  # fmt: skip
