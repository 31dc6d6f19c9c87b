"""The loads and checks from which the points stage builds its scenarios.

They use the declarations of the user's plan, and add workloads that send one kind of operation.

A check therefore loses its `of WORKLOAD`. Another workload's flow may send the same operation and
then change its record. That workload stays out of the operation's trials, and the check keeps its
`of` in those of the flow and of the whole load.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace

from planc.hunt.plans.syntax_node_helpers import CHECKS, duration, name, names_in, words_in
from planc.hunt.points.subjects import PointSubject
from planc.hunt.scenarios.base_scenario import BaseScenario, LibraryUse, Load, Step
from planc.hunt.scenarios.sent_operations import SentOperation
from planc.hunt.scenarios.statement_filter import is_history_check
from planc.hunt.trials.trial import FaultScript
from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.syntax import parse
from planc.syntax.printer import SyntaxPrinter
from planc.syntax.traversal import walk
from planc_vocabulary.operation_verbs import READING_VERBS

_SOME = 3
"""The operations before the one with the fault, and the least reads after it."""
_MAX_READS = 100
_FAILOVER = 5.0
"""The seconds in which another node usually takes over."""


class ScenarioParts:
    def __init__(self, subject: PointSubject, omitted: Collection[n.Node]) -> None:
        self._subject = subject
        self._omitted = omitted
        self._sources = dict(subject.base.sources)
        self._text = SyntaxPrinter(self._sources).text
        self._workloads: dict[str, n.Node] = {}
        self._origins: dict[str, SentOperation] = {}
        self.warm_up = self._workload("some", subject.warm_up, _SOME, is_large=True)
        self.operation = self._workload("one", subject.operation, 1)

    def base(
        self, before: Sequence[Step], target: Load, script: FaultScript | None = None
    ) -> BaseScenario:
        """Return the scenario that has the plan's setup, some steps, a load, and the checks."""
        base = self._subject.base
        checks = [*self._checks()]
        waits = [each for each in checks if is_readiness(each)]
        rest = [each for each in checks if not is_readiness(each)]
        before = (*base.steps[: base.target_index], *self._other_operations(checks), *before)
        steps = (e.workloads if isinstance(e, Load) else e for e in (*before, target))
        rest = [*self._for_sent_operations(rest, (*steps, *(script or ())))]
        base = replace(
            base, steps=(*before, target, *waits, *self._follow_up(), *rest, *self._later_flows())
        )
        used = set(names_in((*base.step_nodes(), *(script or ()))))
        workloads = tuple(node for each, node in self._workloads.items() if each in used)
        own = LibraryUse(base.plan, None, frozenset(), is_required=True)
        return replace(
            base,
            uses=(own, *base.uses) if base.declarations else base.uses,
            declarations=workloads,
            target_index=len(before),
            own_schedule=(),
            upgrades=None,
            variants=(),
            planned_workloads=(),
            sources=dict(self._sources),
        )

    def load(self, longest: float) -> Load:
        """Return the plan's own load, for no more than some seconds."""
        load = self._subject.base.target_load
        load = replace(load, seconds=load.seconds and min(load.seconds, longest), invariants=())
        hiding = self._hiding_workloads()
        return replace(load, workloads=tuple(e for e in load.workloads if e.id not in hiding))

    def _hiding_workloads(self) -> set[str]:
        """Return the workloads beside which a check cannot lose its `of`, and so take in the
        subject's operation.
        """
        operation, parts = self._subject.operation, walk(tuple(self._checks()))
        return {
            flow.workload
            for each in parts
            if isinstance(each, n.OperationSelection) and not self._subject.is_load
            if each.workload is not None and each.workload.id == operation.workload
            if each.operation.id in (operation.name, *operation.sends)
            for flow in self._other_flows(each)
        }

    def single_writes(self) -> list[Load]:
        operations = self._subject.base.operations
        return [self._workload("one", e, 1) for e in operations if e.verb not in READING_VERBS]

    def run(self, load: Load) -> str:
        line = "run " + ", ".join(map(self._text, load.workloads))
        line += f" for {self._text(duration(round(load.seconds * 1000)))}" if load.seconds else ""
        return line + load.clauses(self._text)

    def without_faults(self, load: n.Run | n.RepeatTimes) -> str:
        has_fault = isinstance(load, n.Run) and load.body
        return self.run(self.operation) if has_fault else self._text(load)

    def before_overwriting(self) -> Iterator[str]:
        """Yield the statements that notice a lost value before another write replaces it."""
        if self._subject.warm_up.verb == "write":
            steps = self._durability_checks() or self._follow_up()
            yield from (self.run(e) if isinstance(e, Load) else self._text(e) for e in steps)

    @property
    def invariants(self) -> tuple[n.Node, ...]:
        base = self._subject.base
        return tuple(filter(self._applies, (*base.invariants, *base.target_load.invariants)))

    def _durability_checks(self) -> list[Step]:
        """Return the checks that read every written key by themselves."""
        return [each for each in self._checks() if _property_of(each) == "no-lost-writes"]

    def _checks(self) -> Iterator[n.Node]:
        base = self._subject.base
        for step in base.steps[base.target_index + 1 :]:
            if not isinstance(step, Load) and self._applies(step):
                adapted = self._for_any_workload(step)
                if self._applies(adapted):
                    yield adapted

    def _applies(self, step: n.Node) -> bool:
        """A measure depends on the load, and an action such as an upgrade cannot be repeated."""
        return not any(
            isinstance(e, n.Measure | n.Fault) or e in self._omitted or self._is_of_other_data(e)
            for e in walk(step)
        )

    def _is_of_other_data(self, part: n.Node) -> bool:
        if not isinstance(part, n.ExpectHistory) or part.workload is None:
            return False
        named = (e for e in self._subject.base.operations if e.workload == part.workload.id)
        return not any(map(self._shares_data, named))

    def _shares_data(self, operation: SentOperation) -> bool:
        return operation.key_name in (
            self._subject.operation.key_name,
            self._subject.warm_up.key_name,
        )

    def _for_any_workload(self, step: n.Node) -> n.Node:
        """Remove `of WORKLOAD` from a check, because other workloads send the operations here.

        The history of a workload with keys includes those others by itself.
        """
        text = original = self._text(step)
        for part in walk(step):
            is_keyless = isinstance(part, n.ExpectHistory) and not self._subject.operation.uses_keys
            workload = getattr(part, "workload", None)
            is_general = isinstance(part, n.OperationSelection) and not self._other_flows(part)
            if workload and (is_keyless or is_general):
                text = _without_workload(text, workload)
        return step if text == original else self.parse([text])[0]

    def _other_flows(self, selection: n.OperationSelection) -> list[SentOperation]:
        """Return the flows that `of` keeps out of a check. They may change what they create."""
        return [
            each
            for each in self._subject.base.operations
            if selection.operation.id in each.sends
            if selection.workload is not None and selection.workload.id != each.workload
        ]

    def _for_sent_operations(self, checks: Sequence[n.Node], steps: object) -> Iterator[n.Node]:
        """Leave out the checks whose operation some steps send only in other flows, or never."""
        operations, named = self._subject.base.operations, set(names_in(steps))
        called = {
            e.operation.id for e in walk((steps, tuple(checks))) if isinstance(e, n.ClientCall)
        }
        sent = [each for each in operations if each.workload in named or each.name in called]
        sent += (origin for each, origin in self._origins.items() if each in named)
        for check in checks:
            selection = next((e for e in walk(check) if isinstance(e, n.OperationSelection)), None)
            if selection is None:
                yield check
                continue
            wanted, others = selection.operation.id, self._other_flows(selection)
            senders = [each for each in operations if wanted in (each.name, *each.sends)]
            if senders and not any(each in sent for each in senders):
                continue
            if selection.workload is None or any(each in sent for each in others):
                if selection.workload is None or selection.workload.id in named:
                    yield check
            else:
                general = self.parse([_without_workload(self._text(check), selection.workload)])
                yield from filter(self._applies, general)

    def _other_operations(self, checks: Sequence[n.Node]) -> Iterator[Load]:
        """Yield the loads of the other operations that the checks are about."""
        subject = self._subject
        named = {e.operation.id for e in walk(tuple(checks)) if isinstance(e, n.OperationSelection)}
        for each in subject.base.operations:
            if each.name in named - {subject.operation.name, subject.warm_up.name}:
                yield self._workload("some", each, _SOME)

    @property
    def has_checks(self) -> bool:
        steps = (*self._checks(), *self._subject.base.invariants)
        return self._subject.operation.checks_itself or any(
            isinstance(each, CHECKS) and not is_readiness(each) for each in walk(steps)
        )

    def _follow_up(self) -> Iterator[Step]:
        """Yield the loads from which a check of the history can tell what the fault has done."""
        subject, checks = self._subject, tuple(self._checks())
        durability = self._durability_checks()
        if all(each in durability for each in walk(checks) if is_history_check(each)):
            return
        needs_reads = not durability
        if needs_reads and subject.warm_up.verb == "write":
            # It reads the reserved keys, which are the oldest, only if nothing else has been read.
            yield from (each for each in checks if _property_of(each) == "linearizable")
        for each in subject.base.operations:
            if each.verb in READING_VERBS and each.verb != "watch" and self._shares_data(each):
                if needs_reads and each.uses_keys:
                    yield self._workload("all", each, min(each.key_count or _MAX_READS, _MAX_READS))
                else:
                    yield self._workload("some", each, _SOME)
        # Another write would replace the value that may have been lost.
        if subject.warm_up.verb not in ("write", *READING_VERBS):
            yield replace(self.warm_up)
        # Only a new id can repeat an old one, and a few operations may all meet a failover.
        if any(_property_of(each) == "unique-ids" for each in checks):
            yield self.load(_FAILOVER)

    def _later_flows(self) -> Iterator[Load]:
        """An interrupted flow is compared with these, whose results show whether results last."""
        if (operation := self._subject.operation).checks_itself:
            yield self._workload("some", operation, _SOME)

    def waits_for(self, node: str) -> bool:
        names = {node, self._subject.model_of(node).cluster}
        return any(is_readiness(each) and names & words_in(each) for each in self._checks())

    def _workload(
        self, prefix: str, operation: SentOperation, count: int, *, is_large: bool = False
    ) -> Load:
        base = self._subject.base
        is_shared = sum(each.name == operation.name for each in base.operations) > 1
        label = f"{operation.name}_of_{operation.workload}" if is_shared else operation.name
        identifier = re.sub(r"\W", "_", f"{prefix}_{label}")
        while identifier in base.declared_names:
            identifier += "_"
        lines = operation.large_settings if is_large else operation.settings
        body = "\n  ".join([*lines, f"mix {operation.name} 100%", f"operations {count}"])
        text = f"workload {identifier} on {operation.cluster} {{\n  {body}\n}}"
        self._workloads.setdefault(identifier, self._file(text).declarations[0])
        self._origins[identifier] = operation
        return Load((name(identifier),), None, None, ())

    def parse(self, statements: Iterable[str]) -> tuple[n.Node, ...]:
        indented = "".join(f"  {each}\n" for each in statements)
        [scenario] = self._file(f'scenario "s" {{\n{indented}}}').declarations
        assert isinstance(scenario, n.Scenario)
        return scenario.body

    def _file(self, declarations: str) -> n.File:
        path, text = f"<generated {len(self._sources)}>", f'plan "p"\n{declarations}\n'
        self._sources[path] = text
        tree, problems = parse(from_text(text, path))
        assert not problems, (text, problems)
        return tree


def _without_workload(check: str, workload: n.Name) -> str:
    return re.sub(rf"\s+of\s+{re.escape(workload.id)}\b", "", check)


def is_readiness(step: n.Node) -> bool:
    match step:
        case n.Eventually(condition=n.Call(function=n.Name(id="ready"))):
            return True
    return False


def _property_of(step: n.Node) -> str:
    match step:
        case n.Expect(expectation=n.ExpectHistory(property=wanted)) if is_history_check(step):
            return wanted
    return ""
