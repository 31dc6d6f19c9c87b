"""From the scenarios of plans to the starts of a hunt."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Container, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from planc import model as m
from planc.analysis.project import ResolvedUse
from planc.cache import Inputs
from planc.errors import UsageError
from planc.hunt.base_scenario import UNCOUNTED, Load, Start, in_one_line
from planc.hunt.case_expansion import used_declarations
from planc.hunt.cluster_variants import elsewhere, forms_of
from planc.hunt.fault_model import arenas_of, endured, services_of
from planc.hunt.invariants import CLUSTER, Promises, clusters_of, is_troubled, promised
from planc.hunt.schedule import Strike
from planc.hunt.statement_filter import (
    is_fault,
    is_of_the_history,
    kept,
    lasts,
    names,
    remaining,
    walk,
)
from planc.pipeline.build import Build
from planc.pipeline.lint_driver import EditedInputs
from planc.project.project import Project
from planc.syntax import nodes as n
from planc_vocabulary.units import UNITS

_USUAL = 10.0
"""Seconds of a load whose length is not known before it runs."""
_RECOVERY = 30.0
"""Seconds that nodes have at least to agree again: a plan's own bound is for its own faults."""
_RESTING = 5
_REST = f"wait {_RESTING}s"
"""Stands for a wait whose end may never come under other faults, and before calls after them."""
_ASKS = (n.Always, n.Never, n.Expect, n.Eventually, n.Stays, n.Mark)
_BOUND = (n.PythonCall, n.Service, n.Client, n.Mock, n.Machine, n.Schedule)
"""What may name files that lie beside the plan."""


class Reader:
    """Reads the starts of one plan."""

    def __init__(
        self,
        root: str,
        build: Build,
        plan: m.Plan,
        seen: Mapping[str, set[str]],
        promises: Promises,
    ) -> None:
        self._root = root
        self._build = build
        self._plan = plan
        self._seen = seen
        self._promises = promises
        self._file = build.project.load(plan.path)
        self._text = build.source(plan.path).text

    def starts(self, backend: str, line: int | None = None) -> Iterator[Start]:
        """Yield those that run on a backend; with a line, that of the scenario there."""
        nodes = [each for each in self._file.tree.declarations if isinstance(each, n.Scenario)]
        for node, scenario in zip(nodes, self._plan.scenarios, strict=True):
            there = backend in (scenario.only_on or (backend,)) and backend not in dict(
                scenario.skip_on
            )
            loaded = any(isinstance(each, n.Run) for each in node.body)
            if not there or not loaded or line not in (None, node.span.line):
                continue
            if node.loops or scenario.cases:
                yield from self._of_rows(node, backend)
            elif (start := self._start(node, scenario)) is not None:
                yield start

    def _of_rows(self, node: n.Scenario, backend: str) -> Iterator[Start]:
        for text in used_declarations(node, self._text):
            build = Build(
                EditedInputs(self._root, {self._plan.path: text}), None, self._build.config
            )
            if (plan := build.model(self._plan.path)) is not None:
                reader = Reader(self._root, build, plan, self._seen, self._promises)
                yield from reader.starts(backend, node.span.line)

    def _start(self, node: n.Scenario, scenario: m.Scenario) -> Start | None:
        troubled, clusters = is_troubled(self._plan, scenario), clusters_of(self._plan, scenario)
        always = self._always(clusters)
        staying = [
            each for each in kept(node, troubled) if in_one_line(self._of(each)) not in always
        ]
        runs = [each for each in staying if isinstance(each, n.Run)]
        struck = max(runs, key=lambda each: (bool(each.body), _seconds(each.duration) or UNCOUNTED))
        steps: list[str | Load] = []
        guessed: list[str] = []
        for each in staying:
            if isinstance(each, n.Run):
                steps.append(self._load(each, always if troubled else None))
            elif each.span.start < runs[0].span.start or is_of_the_history(each):
                steps.append(self._of(each))
            else:
                step = self._after(each, node, troubled) or self._of(each)
                calls = not isinstance(each, n.Wait) and not step.startswith(("eventually", _REST))
                steps += [_REST, step] if calls and _REST not in steps else [step]
                guessed += [in_one_line(step)] if step.startswith(("expect", "eventually")) else []
        own = [part for part in node.body if isinstance(part, n.Cluster)]
        parts = [*own, *(part for each in staying for part in remaining(each))]
        needed = self._needed(parts)
        services, workloads = (
            list(services_of(self._plan, clusters)),
            list(self._workloads(scenario)),
        )
        covers = [self._of(each) for each in node.body
                  if isinstance(each, n.Ids) and each.word == "covers"]  # fmt: skip
        start = Start(
            plan=self._plan.path,
            line=node.span.line,
            title=re.sub(r'["{}\\]', "'", scenario.name),
            head=self._head(),
            uses=tuple(self._uses([*parts, *needed])),
            declarations=tuple(self._of(each) for each in needed),
            settings=tuple(self._of(each) for each in node.body if isinstance(each, n.Cluster)
                           or self._of(each).startswith(("mortal", "only ", "skip "))),
            covers=covers[0] if covers else "",
            steps=tuple(steps),
            struck=[at for at, each in enumerate(steps) if isinstance(each, Load)][
                [each is struck for each in runs].index(True)],
            promises=always,
            arenas=tuple(arenas_of(self._plan, scenario, self._seen, self._build.config.hunt)),
            services=frozenset(each.key for each in services),
            bugs=frozenset(plant.name for each in services for plant in each.plants),
            bound=any(isinstance(part, _BOUND) for each in [*parts, *needed]
                      for part in walk(each)),
            roams=any(getattr(self._plan.declaration(each.client.key), "route", "") == "any"
                      for each in workloads),
            is_paced=all(each.rate for each in workloads),
            own=tuple(self._own(struck)),
            guessed=frozenset(guessed),
        )  # fmt: skip
        return start if start.arenas else None

    def _of(self, node: n.Node) -> str:
        return self._text[node.span.start : node.span.end]

    def _after(self, node: n.Node, scenario: n.Scenario, troubled: bool) -> str:
        """Return what a condition on the nodes behind the load becomes: it is given time."""
        values = {each.name.id for each in scenario.body if isinstance(each, n.Let)}
        match node:
            case n.Eventually() | n.WaitUntil():
                if not lasts(node, values, troubled):
                    return _REST
                condition, within = node.condition, _seconds(node.within) or 0.0
            case n.Expect(expectation=n.ExpectCondition() as asked) if lasts(
                node, values, troubled
            ):
                condition, within = asked.condition, 0.0
            case n.Wait(duration=lasting) if (_seconds(lasting) or _RESTING) < _RESTING:
                return _REST
            case _:
                return ""
        return f"eventually within {max(within, _RECOVERY):.0f}s {self._of(condition)}"

    def _own(self, run: n.Run) -> Iterator[Strike]:
        """Yield what happens during a load, as far as it asks nothing and the project allows it."""
        limits = self._build.config.hunt
        limited = limits.get("faults") or limits.get("without") or limits.get("down") is not None
        for each in run.body:
            at, body = (
                (_seconds(each.when), each.body) if isinstance(each, n.At) else (0.0, (each,))
            )
            asks = any(
                isinstance(part, _ASKS) or (limited and is_fault(part)) for part in walk(each)
            )
            if at is None or asks or not body:
                continue
            words = "\n".join(map(self._of, body))
            seconds = _seconds(body[0].duration) if isinstance(body[0], n.Fault) else None
            if len(body) == 1 and seconds and (short := re.fullmatch(r"(.*) for\s+\S+", words)):
                yield Strike(int(at * 1000), int(seconds * 1000), short[1], own=True)
            else:
                yield Strike(int(at * 1000), 0, words, own=True)

    def _workloads(self, scenario: m.Scenario) -> Iterator[m.Workload]:
        for run in m.walk(scenario):
            for load in run.workloads if isinstance(run, m.Run) else ():
                if isinstance(declared := self._plan.declaration(load.key), m.Workload):
                    yield declared

    def _always(self, clusters: Sequence[m.Cluster]) -> tuple[str, ...]:
        """Return what plans promise of these clusters at all times."""
        return tuple(dict.fromkeys(
            words.replace(CLUSTER, each.name) for each in clusters
            for words in self._promises.get(frozenset(each.node_services), ())
        ))  # fmt: skip

    def _load(self, node: n.Run, always: Container[str] | None) -> Load:
        """Return a load, with what must hold meanwhile and does not stand in `always` already."""
        found = [self._of(each) for each in node.body if isinstance(each, n.Always | n.Never)]
        return Load(
            names=", ".join(self._of(each) for each in node.workloads),
            length=(_seconds(node.duration) or _USUAL) if node.duration is not None else None,
            rate=self._of(node.rate) if node.rate is not None else "",
            checks=tuple(each for each in found
                         if always is not None and in_one_line(each) not in always),
        )  # fmt: skip

    def _head(self) -> tuple[str, ...]:
        header = self._file.tree.header
        return tuple(self._of(each) for each in (header.body if header else ())
                     if getattr(each, "word", "") in ("owner", "tags", "severity"))  # fmt: skip

    def _needed(self, kept: Sequence[n.Node]) -> list[n.Node]:
        """Return the plan's own declarations that some nodes need, in their order."""
        declared = {name.id: each for each in self._file.tree.declarations
                    if isinstance(name := getattr(each, "name", None), n.Name)}  # fmt: skip
        found: set[str] = set()
        waiting = list(kept)
        while waiting:
            for name in names(waiting.pop()):
                if name in declared and name not in found:
                    found.add(name)
                    waiting.append(declared[name])
        return [each for name, each in declared.items() if name in found]

    def _uses(self, kept: Sequence[n.Node]) -> Iterator[tuple[str, frozenset[str]]]:
        """Yield a `use` for each library of which something is needed, found from the root."""
        needed = {name for each in kept for name in names(each)}
        for used in self._file.uses:
            alias = used.node.alias
            offered = {alias.id} if alias else _offered(used)
            if offered & needed:
                yield (
                    f'use "{used.file.path}"' + (f" as {alias.id}" if alias else ""),
                    frozenset(offered & needed),
                )


def _offered(used: ResolvedUse) -> set[str]:
    return {name.id for each in used.file.tree.declarations
            if isinstance(name := getattr(each, "name", None), n.Name)}  # fmt: skip


def _seconds(node: n.Node | None) -> float | None:
    """Return a time that is written out."""
    return node.value * UNITS[node.unit].factor if isinstance(node, n.Quantity) else None


def starts_of(
    project: Project,
    plans: Sequence[str],
    is_find: Callable[[str], bool] = lambda plan: False,
    backend: str = "sim",
) -> list[Start]:
    """Return where a hunt through some plans can start, in their order.

    What a hunt has found says nothing of what services must bear.
    """
    root = project.root.absolute()
    build = Build(Inputs(str(root)), None, project.config)
    every = dict.fromkeys([*plans, *(os.path.relpath(path.absolute(), root).replace(os.sep, "/")
                                     for path in _all_files(project))])  # fmt: skip
    models = {path: model for path in every if (model := build.model(path)) is not None}
    written = [model for path, model in models.items() if not is_find(path)]
    seen = endured(written)
    promises = promised(written, text := lambda path: build.source(path).text)
    forms = forms_of(written, text)
    starts = [
        start
        for path in plans
        if path in models
        for start in Reader(str(root), build, models[path], seen, promises).starts(backend)
    ]
    starts = [each for each in starts if each.has_checks] or starts
    params = frozenset(name for plan in written for each in plan.declarations
                       if isinstance(each, m.Service) for name, _ in each.params)  # fmt: skip
    return [
        replace(each, elsewhere=tuple(elsewhere(each, forms)), known_params=params)
        for each in starts
    ]


def _all_files(project: Project) -> list[Path]:
    try:
        return project.files([])
    except UsageError:
        # The plans that were named lie elsewhere, and there are no others.
        return []
