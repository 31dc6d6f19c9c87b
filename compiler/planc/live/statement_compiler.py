"""Compiler of typed statements, which it analyses as the next lines of a scenario."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple, get_args

from planc import model as m
from planc.analysis.names.scenario_dependencies import dependencies_of
from planc.analysis.names.symbol_tables import FileSymbols
from planc.cache import Inputs
from planc.diagnostics import Diagnostic, Diagnostics, Severity
from planc.diagnostics.render import render
from planc.emit.increments import Increments
from planc.emit.python_names import name_all
from planc.errors import UsageError, suggestion
from planc.model.blocks import inlined
from planc.pipeline.build import Build
from planc.pipeline.lint_driver import EditedInputs
from planc.pipeline.project_diagnostics import code_of
from planc.source import SourceFile, Span
from planc.source.load import decode
from planc.syntax import nodes as n

_TYPED = "<statement>"
_NOT_WHEN_HELD: dict[type[m.Part], str] = {
    m.Abort: "abort when",
    # Its restores would undo what the user or their tests write meanwhile.
    m.ExploreTogether: "explore together",
}
_CHANGES = (m.FaultInjection, m.FaultUse, m.Heal)
_CHECKS = (
    *get_args(m.Call),
    *(m.Run, m.WaitUntil, m.RepeatUntil, m.Eventually, m.Stays, m.Explore, m.Play, m.Expect),
)


class Compiled(NamedTuple):
    code: str
    clusters: dict[str, str]
    """Its variables that name clusters."""
    checks_first: bool
    """Whether it uses or inspects the cluster before it changes a fault."""
    checks: bool
    """Whether it does so at all."""
    has_invariant: bool
    is_restart: bool
    """Whether the code is only the first half of a restart."""


class CompileError(Exception):
    """Its text is the rendered diagnostics."""


class _EditedBuild(Build):
    def __init__(self, inputs: Inputs, path: str, text: str) -> None:
        self._edited = decode(text.encode(errors="replace"), path)
        super().__init__(inputs, None)

    def source(self, path: str) -> SourceFile:
        return self._edited if path == self._edited.path else super().source(path)


class PlanSnapshot:
    """A plan or a library as it was read once, or as `unsaved` has it. Raises CompileError."""

    def __init__(self, root: Path, path: str, unsaved: Mapping[str, str] | None = None) -> None:
        self.path = path
        self.inputs = EditedInputs(str(root), unsaved or {})
        self._build = build = Build(self.inputs, None)
        self.model = build.analyzer.plan(path)
        _raise_errors(build, build.diagnostics(path))
        self._text, self._tree = build.source(path).text, build.project.load(path).tree
        self._scenarios = [each for each in self._tree.declarations if isinstance(each, n.Scenario)]

    def continuing(self, function: str) -> StatementCompiler:
        """Return the compiler for what follows the scenario with this test function."""
        tests = name_all(self.model)[1] if self.model else ()
        if function not in tests:
            raise CompileError(f"error: `{self.path}` no longer has this scenario")
        span = self._scenarios[tests.index(function) % len(self._scenarios)].span
        return self._compiler(self._text[span.start : span.end].removesuffix("}"))

    def starting(self, clusters: Sequence[str], settings: str = "") -> StatementCompiler:
        """Return the compiler for a scenario that starts some clusters, by default all."""
        symbols = self._build.analyzer.files[self.path]
        if not (known := list(symbols.all_clusters())):
            raise UsageError(
                f"`{self.path}` has no cluster outside its scenarios",
                "declare one: cluster NAME { nodes 1 of SERVICE }",
            )
        for name in clusters:
            if name not in known:
                advice = suggestion(name, known, f"it has {', '.join(known)}")
                raise UsageError(f"`{self.path}` has no cluster `{name}`", advice)
        names = clusters or self._default_clusters(symbols) or known
        # A scenario starts the clusters that it mentions.
        lines = (f"wait until count(nodes({name})) >= 0 within 60s\n" for name in names)
        return self._compiler('scenario "up" {\n' + settings + "".join(lines))

    def _default_clusters(self, symbols: FileSymbols) -> list[str]:
        """Beside declared clusters, a lone service starts only if the plan uses its cluster."""
        return [
            name
            for name, each in symbols.all_clusters().items()
            if each in symbols.clusters
            or (each.is_implied and self.model and self.model.find(each.key))
        ]

    def _compiler(self, scenario: str) -> StatementCompiler:
        text, header = self._text, self._tree.header
        for span in reversed([each.span for each in self._scenarios]):
            # The declarations keep their lines.
            text = text[: span.start] + "\n" * (span.end_line - span.line) + text[span.end :]
        if header is not None and header.kind == "library":
            text = f"{text[: header.span.start]}plan {text[header.title.span.start :]}"
        return StatementCompiler(self, text, scenario)


class StatementCompiler:
    def __init__(self, snapshot: PlanSnapshot, plan: str, scenario: str) -> None:
        """`plan` has no scenarios, and `scenario` lacks its closing brace."""
        opening, self._end_of_plan = f"{plan}\n{scenario}\n", len(plan)
        self._inputs, self._path, self._opening = snapshot.inputs, snapshot.path, opening
        self.earlier: dict[str, None] = {}
        """The statements that have run, whose variables, marks and loads later ones may use."""
        self.plan = self._analyse(opening, "")[1]
        self._increments = Increments(self._path, self.plan.scenarios[0])

    def compile(self, text: str, *, is_block: bool = False) -> Compiled:
        """Raises CompileError. A restart that is to last for a block only stops its nodes."""
        before = self._opening + "".join(f"{each}\n" for each in self.earlier)
        build, plan = self._analyse(before, text)
        scenario, started = plan.scenarios[0], self.plan.scenarios[0]
        body = tuple(each for each in scenario.body if each.span.start >= len(before))
        typed = _Typed(self._path, self._end_of_plan, len(before), text)
        _raise_errors(build, list(_harmful(plan, body)), typed)
        for key in (*scenario.clusters, *scenario.mocks):
            if key not in (*started.clusters, *started.mocks):
                message = f"`{plan.declaration(key).name}` was not started"
                help = "name only the clusters that are up, and the mocks that they use"
                error = Diagnostic(code_of("which-cluster"), message, body[0].span, help=help)
                _raise_errors(build, [error], typed)
        declared = {each.key: each for each in (*plan.declarations, *scenario.own_clusters)}
        needed = dependencies_of(m.references(body), build.analyzer.registry)
        if stop := _as_stop(body[0]) if is_block and len(body) == 1 else None:
            body = (stop,)
        code = self._increments.emit([declared[e.key] for e in needed if e.key in declared], body)
        parts = m.walk(tuple(inlined(body, plan.find)))
        reached = (part for each in body for part in m.walk_scenario(plan, each))
        are_checks = [isinstance(e, _CHECKS) for e in parts if isinstance(e, (*_CHANGES, *_CHECKS))]
        return Compiled(
            code,
            self._increments.clusters,
            checks_first=any(are_checks[:1]),
            checks=any(are_checks),
            has_invariant=any(isinstance(each, m.Always | m.Never) for each in reached),
            is_restart=stop is not None,
        )

    def _analyse(self, before: str, text: str) -> tuple[Build, m.Plan]:
        build = _EditedBuild(self._inputs, self._path, f"{before}{text}\n}}\n")
        plan, typed = (
            build.analyzer.plan(self._path),
            _Typed(self._path, self._end_of_plan, len(before), text),
        )
        # A held cluster has no timeout, and an `always` watches statements that are yet to come.
        ignored = {code_of("timeout-too-short"), code_of("idle-statement")}
        found = [each for each in build.diagnostics(self._path) if each.code not in ignored]
        _raise_errors(build, found, typed)
        _raise_errors(build, _misplaced(build.project.load(self._path).tree, len(before)), typed)
        assert plan is not None
        return build, plan


def _as_stop(statement: m.Statement) -> m.Statement | None:
    """Return the first half of a statement that restarts all its nodes at once, if it is one."""
    match statement:
        case m.Together():
            stops = tuple(filter(None, map(_as_stop, statement.body)))
            return statement.changed(body=stops) if len(stops) == len(statement.body) else None
        case m.FaultInjection(targets=(m.Apply(function="each"),)):
            return None
        case m.FaultInjection(name="restart", duration=None, every=None, trigger=None):
            return statement.changed(name="stop")
    return None


def _harmful(plan: m.Plan, body: tuple[m.Statement, ...]) -> Iterator[Diagnostic]:
    """Refuse the statements that need a cluster to themselves, in whichever block they are."""
    for statement in body:
        for part in m.walk_scenario(plan, statement):
            if keyword := _NOT_WHEN_HELD.get(type(part)):
                message = f"`{keyword}` is not allowed on a cluster that is already up"
                help = "use it in a scenario of the plan"
                yield Diagnostic(code_of("misplaced-step"), message, statement.span, help=help)


def _misplaced(tree: n.File, start: int) -> list[Diagnostic]:
    scenario = next(each for each in tree.declarations if isinstance(each, n.Scenario))
    settings = [
        each
        for each in scenario.body
        if not isinstance(each, n.Statement) or isinstance(each, n.TitledPart | n.AfterScenario)
    ]
    message = "this line is not allowed on a cluster that is already up"
    return [
        Diagnostic(code_of("misplaced-step"), message, each.span, help="write it in the plan")
        for each in (*settings, *tree.declarations)
        if each.span.start >= start
    ]


class _Typed:
    """The typed text as a file of its own, in which diagnostics are shown."""

    def __init__(self, path: str, end_of_plan: int, start: int, text: str) -> None:
        self._path, self._end_of_plan, self._start = path, end_of_plan, start
        self.source = SourceFile(_TYPED, text)

    def relocated(self, found: Diagnostic) -> Diagnostic:
        if found.span.path != self._path or found.span.start < self._end_of_plan:
            return found
        fix = tuple(replace(each, span=self._span(each.span)) for each in found.fix)
        return replace(found, span=self._span(found.span), fix=fix, related=())

    def _span(self, span: Span) -> Span:
        length = len(self.source.text)
        start, end = (min(max(each - self._start, 0), length) for each in (span.start, span.end))
        return self.source.span(start, end)


def _raise_errors(build: Build, found: Sequence[Diagnostic], typed: _Typed | None = None) -> None:
    if errors := [each for each in found if each.severity is Severity.ERROR]:
        paths = {e.span.path for e in errors} | {r.span.path for e in errors for r in e.related}
        sources = {path: build.source(path) for path in paths}
        if typed is not None:
            errors, sources[_TYPED] = [*map(typed.relocated, errors)], typed.source
        raise CompileError(render(Diagnostics(errors), sources).rstrip())
