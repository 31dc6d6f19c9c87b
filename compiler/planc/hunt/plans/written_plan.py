"""A scenario as its author wrote it, from which the shrinker can leave out any fault.

A base scenario keeps only what holds under generated faults. A failure of `planc run` may need all
the rest: waits, targets such as the leader, several loads, and the blocks of libraries. So this
module edits the plan's own text. Loops over faults are unrolled first, so that each pass can go.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from planc.hunt.plans.syntax_node_helpers import CHECKS, names_in
from planc.hunt.schedules.fault_schedule import Schedule, ScheduledFault
from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.syntax import parse
from planc.syntax.fault_loops import is_fault_loop, passes
from planc.syntax.printer import SyntaxPrinter, literal
from planc.syntax.traversal import fields, walk, written_name
from planc.syntax.variables import definitions
from planc.tools.format import format_source
from planc_vocabulary.failure_rates import UNCONFIRMED, rate_in
from planc_vocabulary.faults import DOWN_KINDS, FREEZING, HEALING_FAULTS

_PATH = "<written>"
_MAX_UNROLLED = 20
"""A longer loop stays whole, because each of its passes would cost runs."""
_MIN_CALM_SECONDS = 5
"""The shortest wait that replaces the faults of a load that lasts as long as they do."""
_ENDED_BY = {"start": DOWN_KINDS, "resume": FREEZING}
"""These statements make a run inconclusive if they find nothing to end."""
_REPLACED_SETTINGS = ("seed", "simulator", "covers", "catches", "tags")
_Edit = tuple[int, int, str]
"""The start and end offsets of a range of text, and its replacement."""


@dataclass(frozen=True)
class WrittenPlan:
    text: str
    """A plan with one scenario, which is its last declaration."""
    fault_blocks: frozenset[str]
    """The `fault` and `steps` blocks that inject a fault, without the alias of a library."""
    load_seconds: int = 0
    """How long the load of the failed run lasted. It keeps that time when it loses all its faults,
    because a bug may need only the requests."""

    @staticmethod
    def of(source: str, scenario: str, fault_blocks: Iterable[str]) -> WrittenPlan:
        """Return the plan in `source` with the text `scenario` in place of all its scenarios."""
        others = (each for each in _tree(source).declarations if isinstance(each, n.Scenario))
        rest = _edited(source, ((each.span.start, each.span.end, "") for each in others))
        plan = WrittenPlan(f"{rest}\n{scenario}\n", frozenset(map(_unqualified, fault_blocks)))
        while edit := next(plan._unrolled_loops(), None):
            plan = WrittenPlan(_edited(plan.text, [edit]), plan.fault_blocks)
        return plan

    @property
    def sources(self) -> dict[str, str]:
        return {_PATH: self.text}

    @property
    def tags(self) -> list[str]:
        """The scenario's own tags, except for the results of an earlier measurement."""
        lines = (e for e in self._scenario.body if isinstance(e, n.Ids) and e.word == "tags")
        tags = (name.id for each in lines for name in each.ids)
        return [each for each in tags if each != UNCONFIRMED and rate_in([each]) is None]

    @cached_property
    def schedule(self) -> Schedule:
        """One entry for each statement that injects faults. Its `at` only gives their order."""
        faults = enumerate(self._faults_in(self._scenario, set()), 1)
        return tuple(ScheduledFault(at, 0, (each,), from_scenario=True) for at, each in faults)

    @property
    def checks(self) -> list[n.Node]:
        return [each for each in walk(self._file.declarations) if isinstance(each, CHECKS)]

    def without_checks(self, texts: Collection[str]) -> WrittenPlan:
        """Remove the checks whose text, on one line, is among `texts`."""
        printer = SyntaxPrinter(self.sources)
        removed = {each.span for each in self.checks if printer.one_line(each) in texts}
        return replace(self, text=_edited(self.text, self._removals(removed)))

    def printed(self, kept: Schedule, plan_title: str, title: str, settings: Sequence[str]) -> str:
        """Return the plan with only some of its faults. `settings` lead its scenario."""
        scenario, header = self._scenario, self._file.header
        assert header is not None
        removed = {e.statements[0].span for e in self.schedule if e not in kept}
        removed |= {each.span for each in self._idle_ends(removed)}
        removed |= {e.span for e in scenario.body if getattr(e, "word", "") in _REPLACED_SETTINGS}
        opening = self.text.index("{", scenario.title.span.end) + 1
        lines = "".join(f"\n  {each}" for each in settings)
        edits = [
            (0, header.title.span.end, f"plan {literal(plan_title)}"),
            (scenario.title.span.start, opening, f"{literal(title)} {{{lines}\n"),
            *self._removals(removed),
        ]
        return format_source(_without_unused_blocks(_edited(self.text, edits)))

    def _removals(self, removed: Collection[object]) -> Iterator[_Edit]:
        calm_seconds = max(_MIN_CALM_SECONDS, self.load_seconds)
        for each in self._file.declarations:
            yield from _removals(each, removed, calm_seconds)

    @cached_property
    def _file(self) -> n.File:
        return _tree(self.text)

    @property
    def _scenario(self) -> n.Scenario:
        scenario = self._file.declarations[-1]
        assert isinstance(scenario, n.Scenario)
        return scenario

    def _is_fault(self, node: n.Node) -> bool:
        """What ends a fault cannot go by itself, because the scenario would become harsher."""
        if isinstance(node, n.FaultCall):
            return _unqualified(written_name(node.name)) in self.fault_blocks
        return isinstance(node, n.Fault) and node.kind not in HEALING_FAULTS

    def _idle_ends(self, removed: Collection[object]) -> Iterator[n.Fault]:
        """Yield each `start` and `resume` all of whose faults have been removed."""
        for block in self._file.declarations:
            steps = (e for e in walk(block) if isinstance(e, n.Fault) or self._is_fault(e))
            earlier: list[n.Node] = []
            for step in sorted(steps, key=lambda each: each.span.start):
                if isinstance(step, n.Fault) and step.kind in _ENDED_BY:
                    ended = _ended_by(step, earlier)
                    earlier = [each for each in earlier if all(each is not e for e in ended)]
                    if ended and all(each.span in removed for each in ended):
                        yield step
                else:
                    earlier.append(step)

    def _faults_in(self, block: n.Node, seen: set[str]) -> Iterator[n.Node]:
        """The faults in a block of the plan precede its first call, which would be idle alone."""
        own = {e.name.id: e for e in self._file.declarations if isinstance(e, n.FaultDeclaration)}
        for each in sorted(filter(self._is_fault, walk(block)), key=lambda e: e.span.start):
            name = written_name(each.name) if isinstance(each, n.FaultCall) else ""
            if name in own and name not in seen:
                seen.add(name)
                inner = [*self._faults_in(own[name], seen)]
                # To remove the only fault of a block is the same as to remove its calls.
                yield from inner if inner[1:] else ()
            yield each

    def _unrolled_loops(self) -> Iterator[_Edit]:
        for parent in walk(self._scenario):
            body = getattr(parent, "body", None)
            if not isinstance(body, tuple) or isinstance(parent, n.Together):
                continue
            for loop in body:
                if not (lines := "\n".join(self._passes_of(loop))):
                    continue
                if isinstance(parent, n.Run | n.Over):
                    # The lines of a timeline run side by side, unlike the passes of a loop.
                    lines = f"at 0s {{\n{lines}\n}}"
                elif isinstance(parent, n.At) and not parent.braces:
                    lines = f"{{\n{lines}\n}}"
                yield loop.span.start, loop.span.end, lines

    def _passes_of(self, loop: n.Node) -> Iterator[str]:
        """Yield the statements of all passes of a loop over faults, if they can do without it."""
        if not isinstance(loop, n.For | n.RepeatTimes) or loop.together:
            return
        has_own_scope = any(any(definitions(each)) for each in loop.body)
        if has_own_scope or any(isinstance(each, n.At) for each in walk(loop)):
            return
        bodies: list[tuple[n.Node, ...]] = []
        if isinstance(loop, n.For) and is_fault_loop(loop):
            bodies += (each.body for each in passes(loop))
            if loop.name.id in names_in(tuple(bodies)):
                return
        elif isinstance(loop, n.RepeatTimes) and any(map(self._is_fault, walk(loop))):
            times = loop.times.value if isinstance(loop.times, n.Number) else 0
            bodies += [loop.body] * int(times if times <= _MAX_UNROLLED else 0)
        printer = SyntaxPrinter(self.sources)
        yield from (printer.text(each) for body in bodies for each in body)


def _ended_by(end: n.Fault, earlier: Sequence[n.Node]) -> Sequence[n.Node]:
    """Return the faults with the same target, or else those without an end, or else the blocks."""
    faults = [e for e in earlier if isinstance(e, n.Fault) and e.kind in _ENDED_BY[end.kind]]
    same = [each for each in faults if each.targets == end.targets]
    lasting = [each for each in faults if each.duration is None]
    blocks = [each for each in earlier if isinstance(each, n.FaultCall)]
    return [each for each in same if each in lasting] or lasting or same or blocks


def _removals(node: n.Node, removed: Collection[object], calm_seconds: int) -> Iterator[_Edit]:
    """Yield the edits that remove statements from a block, and leave each inner block valid."""
    for children in (each for each in fields(node).values() if type(each) is tuple):
        statements = [each for each in children if isinstance(each, n.Node)]
        gone = [each for each in statements if _is_gone(each, removed)]
        # A `together` around one loop is an error.
        is_too_short = len(statements) - len(gone) < (2 if _is_together_of_loop(node) else 1)
        for each in statements:
            if not _is_gone(each, removed):
                yield from _removals(each, removed, calm_seconds)
                continue
            filler = _filler(node, calm_seconds) if is_too_short and each is gone[0] else ""
            yield each.span.start, each.span.end, filler


def _is_together_of_loop(node: n.Node) -> bool:
    body = node.body if isinstance(node, n.Together) else ()
    return any(isinstance(each, n.For | n.RepeatTimes) for each in body)


def _is_gone(node: n.Node, removed: Collection[object]) -> bool:
    if isinstance(node, n.At | n.RepeatTimes | n.RepeatEvery | n.For | n.Together) and node.body:
        return all(_is_gone(each, removed) for each in node.body)
    return node.span in removed


def _filler(block: n.Node, calm_seconds: int) -> str:
    if not isinstance(block, n.Run | n.Over):
        return "wait 1ms"
    return "" if block.duration else f"at 0s wait {calm_seconds}s"


def _without_unused_blocks(text: str) -> str:
    declarations = _tree(text).declarations
    for block in (each for each in declarations if isinstance(each, n.FaultDeclaration)):
        if block.name.id not in names_in(tuple(e for e in declarations if e is not block)):
            return _without_unused_blocks(_edited(text, [(block.span.start, block.span.end, "")]))
    return text


def _edited(text: str, edits: Iterable[_Edit]) -> str:
    for start, end, replacement in sorted(edits, reverse=True):
        text = text[:start] + replacement + text[end:]
    return text


def _tree(text: str) -> n.File:
    return parse(from_text(text, _PATH))[0]


def _unqualified(name: str) -> str:
    return name.rpartition(".")[2]
