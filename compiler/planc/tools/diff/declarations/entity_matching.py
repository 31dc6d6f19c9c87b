"""Matching of plans, libraries, declarations and scenarios between two revisions.

Entities are matched by location and name, then by name alone, then by equal meaning, and finally by
similarity. Each step considers only the entities that earlier steps left unmatched.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from itertools import count

from planc import model as m
from planc.tools.diff.declarations.adjustment_comparison import identify_adjustments
from planc.tools.diff.normalization.canonical_form import Canonicalizer, Form, ordered
from planc.tools.diff.normalization.statement_pairing import SAME, pair
from planc.tools.diff.revisions.revision_snapshot import Revision

_MIN_SIMILARITY = 0.6
"""The similarity that two entities with different names need in order to match."""


@dataclass(frozen=True)
class LocatedScenario:
    """A scenario with the plan that contains it."""

    plan: m.Plan
    scenario: m.Scenario


@dataclass(frozen=True)
class Matches:
    """The matched pairs. None represents an entity that is missing in one revision."""

    plans: tuple[tuple[m.Plan | None, m.Plan | None], ...]
    scenario_pairs: tuple[tuple[LocatedScenario | None, LocatedScenario | None], ...]
    declarations: tuple[tuple[m.AnyDeclaration, m.AnyDeclaration], ...]
    files: dict[str, str]
    """The current path of each previous plan or library."""


def identify(old: Revision, new: Revision) -> Matches:
    """Match the entities of two revisions, and give each matched pair the same identity."""
    plans = _plans(old, new)
    files = {a.path: b.path for a, b in plans if a and b}
    files |= _libraries(old, new)
    declarations = _DeclarationMatcher(old, new, files).pairs()
    scenario_pairs = _ScenarioMatcher(old, new, plans).pairs()
    return Matches(tuple(plans), tuple(scenario_pairs), tuple(declarations), files)


class _Unmatched[T]:
    """The entities of both revisions that have no match yet."""

    def __init__(self, old: dict[str, T], new: dict[str, T]) -> None:
        self.old = dict(old)
        self.new = dict(new)
        self.found: list[tuple[str, str]] = []

    def by(self, key: Callable[[T, bool], object]) -> None:
        """Match the entities whose key is unique in each revision.

        In this class, the second argument of a callback is whether the entity is from the new
        revision.
        """
        before, after = (
            _index_by_unique_key(self.old, key, False),
            _index_by_unique_key(self.new, key, True),
        )
        for value, a in before.items():
            if (b := after.get(value)) is not None:
                self.take(a, b)

    def by_similarity(
        self, forms: Callable[[T, bool], Form], kind: Callable[[T, bool], object], least: float
    ) -> None:
        """Match the most similar entities."""
        a, b = list(self.old), list(self.new)
        if not a or not b:
            return
        before = [forms(self.old[each], False) for each in a]
        after = [forms(self.new[each], True) for each in b]
        kinds = (
            [kind(self.old[each], False) for each in a],
            [kind(self.new[each], True) for each in b],
        )
        found = pair(before, after, kinds, least=least)
        for i, j in [*found.same, *found.changed]:
            if kinds[0][i] == kinds[1][j]:
                self.take(a[i], b[j])

    def take(self, old: str, new: str) -> None:
        self.found.append((old, new))
        del self.old[old]
        del self.new[new]


def _index_by_unique_key[T](
    entities: dict[str, T], key: Callable[[T, bool], object], new: bool
) -> dict[object, str]:
    found: dict[object, str] = {}
    duplicates = set()
    for name, entity in entities.items():
        value = key(entity, new)
        if value in found:
            duplicates.add(value)
        found[value] = name
    return {value: name for value, name in found.items() if value not in duplicates}


# --- files --------------------------------------------------------------------------------------


def _plans(old: Revision, new: Revision) -> list[tuple[m.Plan | None, m.Plan | None]]:
    unmatched = _Unmatched(dict(old.snapshot.plans), dict(new.snapshot.plans))
    unmatched.by(lambda plan, _: plan.path)
    unmatched.by(lambda plan, _: plan.title)
    unmatched.by_similarity(lambda plan, _: _titles(plan), _no_grouping, 0.5)
    if len(old.snapshot.plans) == len(new.snapshot.plans) == len(unmatched.old) == 1:
        unmatched.take(*unmatched.old, *unmatched.new)
    pairs: list[tuple[m.Plan | None, m.Plan | None]] = [
        (old.snapshot.plans[a], new.snapshot.plans[b]) for a, b in unmatched.found
    ]
    pairs += [(each, None) for each in unmatched.old.values()]
    pairs += [(None, each) for each in unmatched.new.values()]
    return pairs


def _no_grouping(entity: object, new: bool) -> object:
    return None


def _titles(plan: m.Plan) -> Form:
    return tuple(each.name for each in plan.scenarios)


def _libraries(old: Revision, new: Revision) -> dict[str, str]:
    names = [_names_by_file(side) for side in (old, new)]
    unmatched = _Unmatched(names[0], names[1])
    for path in list(unmatched.old):
        if path in unmatched.new:
            unmatched.take(path, path)
    unmatched.by_similarity(lambda declared_names, _: declared_names, _no_grouping, 0.5)
    return dict(unmatched.found)


def _names_by_file(side: Revision) -> dict[str, Form]:
    """Return the names that each library declares, by its path."""
    found: dict[str, list[str]] = {}
    for key in side.declarations:
        path, _, name = key.partition("#")
        if path not in side.snapshot.plans:
            found.setdefault(path, []).append(name)
    return {path: tuple(sorted(names)) for path, names in found.items()}


# --- declarations -------------------------------------------------------------------------------


class _DeclarationMatcher:
    def __init__(self, old: Revision, new: Revision, files: dict[str, str]) -> None:
        self.old = old
        self.new = new
        self.files = files
        self.numbers = count()
        self.canons = (Canonicalizer(old), Canonicalizer(new))
        self.own = [{key for plan in side.snapshot.plans.values() for located in plan.scenarios
                     for key in (each.key for each in (*located.own_clusters, *located.own_mocks))}
                    for side in (old, new)]  # fmt: skip
        self.left = _Unmatched(self.shared(old, 0), self.shared(new, 1))

    def shared(self, side: Revision, which: int) -> dict[str, m.AnyDeclaration]:
        """Return the top-level declarations, without those of single scenarios."""
        return {
            k: each
            for k, each in side.declarations.items()
            if k not in self.own[which] and not each.is_own
        }

    def pairs(self) -> list[tuple[m.AnyDeclaration, m.AnyDeclaration]]:
        unmatched = self.left
        for key, each in list(unmatched.old.items()):
            path, _, name = key.partition("#")
            moved = f"{self.files.get(path, path)}#{name}"
            if moved in unmatched.new and unmatched.new[moved].kind == each.kind:
                self.take(key, moved)
        # The key of a shared name depends on the order of its declarations.
        self.after(lambda: unmatched.by(lambda each, new: (self.place(each, new), each.name)))
        self.after(lambda: unmatched.by(lambda each, _: (each.kind, each.name)))
        for _ in range(2):  # A renamed declaration may refer to another one.
            self.after(self.by_meaning)
        self.after(lambda: unmatched.by_similarity(self.form, self.place, _MIN_SIMILARITY))
        self.copies()
        for side, rest in ((self.old, unmatched.old), (self.new, unmatched.new)):
            side.ids |= {key: next(self.numbers) for key in rest if key not in side.ids}
        for side, keys in zip((self.old, self.new), self.own, strict=True):
            side.ids |= dict.fromkeys(keys, -1)
        identify_adjustments(self.old, self.new)
        found = [(self.old.declarations[a], self.new.declarations[b]) for a, b in unmatched.found]
        for one, other in found:
            name_nodes(self.new, one, other)
            name_plants(self.old, self.new, one, other)
        return found

    def copies(self) -> None:
        """Give a copy the identity of its original. A split plan declares the same things twice."""
        for _ in range(4):  # The copy of a workload refers to the copy of a cluster.
            self.share_numbers(self.left.new, True)
            self.share_numbers(self.left.old, False)

    def share_numbers(self, rest: dict[str, m.AnyDeclaration], new: bool) -> None:
        """Give each unmatched declaration the identity of an equivalent one in the other
        revision.
        """
        side, other = (self.new, self.old) if new else (self.old, self.new)
        kinds = {each.kind for key, each in rest.items() if key not in side.ids}
        known = {
            (each.kind, self.form(each, not new)): other.ids[key]
            for key, each in other.declarations.items()
            if each.kind in kinds and key in other.ids
        }
        for key, each in rest.items():
            number = known.get((each.kind, self.form(each, new))) if known else None
            if number is not None and not _is_second_let(side, each, number):
                side.ids.setdefault(key, number)

    def by_meaning(self) -> None:
        self.left.by_similarity(self.form, lambda each, _: each.kind, SAME)

    def after(self, step: Callable[[], None]) -> None:
        done = len(self.left.found)
        step()
        for a, b in self.left.found[done:]:
            self.number(a, b)

    def take(self, old: str, new: str) -> None:
        self.left.take(old, new)
        self.number(old, new)

    def number(self, old: str, new: str) -> None:
        self.old.ids[old] = self.new.ids[new] = next(self.numbers)

    def form(self, declaration: m.AnyDeclaration, new: bool) -> Form:
        return self.canons[new].of(declaration, {})

    def place(self, declaration: m.AnyDeclaration, new: bool) -> object:
        path = declaration.key.partition("#")[0]
        return (declaration.kind, path if new else self.files.get(path, path))


def _is_second_let(side: Revision, declared: m.AnyDeclaration, number: int) -> bool:
    """Two names for `any 1 of store` in one file are two choices, and not copies."""
    file = f"{declared.span.path}#"
    twins = (key for key, each in side.ids.items() if each == number and key.startswith(file))
    return isinstance(declared, m.Let) and any(twins)


def name_nodes(new: Revision, old: m.AnyDeclaration, now: m.AnyDeclaration) -> None:
    """Map renamed nodes to their previous names."""
    if isinstance(old, m.Cluster) and isinstance(now, m.Cluster):
        removed = [each for each in old.node_names if each not in now.node_names]
        added = [each for each in now.node_names if each not in old.node_names]
        if len(removed) == len(added):
            new.nodes |= {(now.key, b): a for a, b in zip(removed, added, strict=True)}


def name_plants(
    old: Revision, new: Revision, one: m.AnyDeclaration, other: m.AnyDeclaration
) -> None:
    """Map renamed planted bugs to their previous names.

    This applies only to bugs with explicit settings. For the others, the name itself is the switch.
    """
    if isinstance(one, m.Service) and isinstance(other, m.Service):
        before = {each.name: each for each in one.plants if _has_explicit_settings(each)}
        after = {each.name: each for each in other.plants if _has_explicit_settings(each)}
        canons = (Canonicalizer(old), Canonicalizer(new))
        removed = {
            canons[0].plain(each, {}, "name"): name
            for name, each in before.items()
            if name not in after
        }
        for name, each in after.items():
            former = removed.get(canons[1].plain(each, {}, "name"))
            if former is not None and name not in before:
                new.plants[other.key, name] = former


def _has_explicit_settings(plant: m.PlantedBug) -> bool:
    return bool(plant.env or plant.params or plant.args)


# --- scenarios ----------------------------------------------------------------------------------


class _ScenarioMatcher:
    """Matches scenarios. Their own clusters are identified by name until the scenarios are
    matched.
    """

    def __init__(
        self, old: Revision, new: Revision, plans: Iterable[tuple[m.Plan | None, m.Plan | None]]
    ) -> None:
        self.old = old
        self.new = new
        self.numbers = count(-2, -1)
        self.canons = (Canonicalizer(old), Canonicalizer(new))
        self.plan_of = {b.path: a.path for a, b in plans if a and b}

    def pairs(self) -> list[tuple[LocatedScenario | None, LocatedScenario | None]]:
        scenario_pairs = [
            {f"{plan.path}#{i}": LocatedScenario(plan, each)
             for plan in side.snapshot.plans.values() for i, each in enumerate(plan.scenarios)}
            for side in (self.old, self.new)
        ]  # fmt: skip
        unmatched = _Unmatched(scenario_pairs[0], scenario_pairs[1])
        unmatched.by(lambda located, new: (self.place(located, new), located.scenario.name))
        unmatched.by(lambda located, _: located.scenario.name)
        unmatched.by_similarity(self.form, _no_grouping, SAME)
        unmatched.by_similarity(self.form, self.place, _MIN_SIMILARITY)
        found: list[tuple[LocatedScenario | None, LocatedScenario | None]] = []
        for a, b in unmatched.found:
            self.own_clusters(scenario_pairs[0][a].scenario, scenario_pairs[1][b].scenario)
            found.append((scenario_pairs[0][a], scenario_pairs[1][b]))
        found += [(each, None) for each in unmatched.old.values()]
        found += [(None, each) for each in unmatched.new.values()]
        return found

    def place(self, located: LocatedScenario, new: bool) -> str:
        path = located.plan.path
        return self.plan_of.get(path, f"new {path}") if new else path

    def form(self, located: LocatedScenario, new: bool) -> Form:
        canon, node = self.canons[new], located.scenario
        columns = [*(each.name for each in node.loops), *(node.cases.columns if node.cases else ())]
        env = {name: ("column", i) for i, name in enumerate(columns)}
        rows = node.cases.rows if node.cases else ()
        return (
            ordered(node.covers),
            ordered(node.catches),
            ordered(canon.of(rows, {})),
            canon.of(tuple(each.values for each in node.loops), {}),
            canon.block(node.body, env),
        )

    def own_clusters(self, old: m.Scenario, new: m.Scenario) -> None:
        """Match the clusters of two scenarios by name, then by position, and their mocks."""
        before = {each.name: each for each in old.own_clusters}
        after = {each.name: each for each in new.own_clusters}
        names = [(each, each) for each in before if each in after]
        names += zip(
            [each for each in before if each not in after],
            [each for each in after if each not in before],
            strict=False,
        )
        for a, b in names:
            number = next(self.numbers)
            self.old.ids[before[a].key] = self.new.ids[after[b].key] = number
            name_nodes(self.new, before[a], after[b])
        mocks = {each.name: each.key for each in old.own_mocks}
        for mock in new.own_mocks:
            if mock.name in mocks:
                self.old.ids[mocks[mock.name]] = self.new.ids[mock.key] = next(self.numbers)
        for side, rest in ((self.old, old), (self.new, new)):
            for each in (*rest.own_clusters, *rest.own_mocks):
                if side.ids.get(each.key, -1) == -1:
                    side.ids[each.key] = next(self.numbers)
