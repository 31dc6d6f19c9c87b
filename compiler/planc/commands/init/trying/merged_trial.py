"""The runs without faults of a plan that has a user's edits, or the lines of several recordings."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from planc.commands.init.printing.merging.plan_index import (
    OperationName,
    PlanIndex,
    calls_of,
    gap_of,
)
from planc.commands.init.printing.merging.plan_items import Item, all_of
from planc.commands.init.starting.stack_session import NotObserved, StackSessions
from planc.commands.init.trying.plan_trial import failures_of, measured, run_lines
from planc.syntax import nodes as n
from planc_runtime.results.verdict_rule import Result
from planc_vocabulary.result_kinds import ResultKind

_LEFT_OUT = n.Comment | n.KnownHarm | n.Header | n.Cases


@dataclass(frozen=True)
class _Line:
    text: str
    item: Item = field(compare=False)

    def __str__(self) -> str:
        return self.text


class MergedTrial:
    """`use` is the line that imports the plan's requests, which a trial has in its own text."""

    def __init__(self, plan: PlanIndex, use: str) -> None:
        self._plan, self._use = plan, use
        self.failures: dict[Item, str] = {}
        """What each line that did not pass has measured."""
        self.untried: dict[Item, str] = {}
        """The scenarios without a result, each with the reason."""

    def suspects(self) -> Iterator[OperationName]:
        """Yield the operations of the lines that failed, except a write whose own probe passed."""
        plan = self._plan
        probes = (each for each in plan.items() if isinstance(each.node, n.Eventually))
        working = {plan.subject(each) for each in probes if each not in self.failures}
        for line in self.failures:
            yield from (each for each in plan.sent(line.node) if each not in working)

    def run(self, sessions: StackSessions, variables: Mapping[str, str]) -> None:
        # Without their faults, most scenarios are alike.
        scenarios = reversed(self._plan.declared(n.Scenario))
        for scenario in {tuple(self._steps(each)): each for each in scenarios}.values():
            try:
                while self._ends_early(sessions, variables, scenario):
                    pass
            except NotObserved as error:
                # The lines after a `let` that failed do not compile without it.
                if self.failures.keys().isdisjoint(scenario.walk()):
                    self.untried[scenario] = str(error)

    def _ends_early(
        self, sessions: StackSessions, variables: Mapping[str, str], scenario: Item
    ) -> bool:
        """Run a scenario without the steps that failed. Return whether another one ended it."""
        others = (e for e in self._plan.declared() if not isinstance(e.node, n.Scenario))
        head = ['scenario "without faults" {', "stress off", 'allow idle-faults "it has none"']
        lines: list[str | _Line] = ['plan "Trial"']
        lines += (line for each in others if each.words != self._use for line in self._lines(each))
        lines += [*head, *self._steps(scenario), "}"]
        result = run_lines(sessions, lines, variables)
        found = [(e.item, r) for e, r in failures_of(lines, result.results) if isinstance(e, _Line)]
        if not (found or result.has_passed):
            raise NotObserved(result.reason)
        is_excused = any(each.words.startswith("xfail ") for each in scenario.children)
        is_stopped = False
        for item, each in found:
            is_known = is_excused or getattr(item.node, "xfail", None)
            is_bug = each.result is Result.FAILED and each.kind is not ResultKind.STEP
            if not (gap_of(item.node) or item in self.failures or (is_known and is_bug)):
                self.failures[item] = measured(each)
                is_stopped |= each.kind is ResultKind.STEP and isinstance(
                    item.node, n.CallStatement
                )
        return is_stopped

    def _lines(self, item: Item) -> Iterator[_Line]:
        has_failed = item in self.failures and isinstance(item.node, n.CallStatement)
        if has_failed or isinstance(item.node, _LEFT_OUT):
            return
        head = (
            "explore together for 0s {" if isinstance(item.node, n.ExploreTogether) else item.head
        )
        indent = "" if item in self._plan.declared() else "  "
        yield from (_Line(each, item) for each in (indent + head).split("\n"))
        yield from (line for each in item.children for line in self._lines(each))
        yield from [_Line("}", item)] if item.tail else ()

    def _steps(self, scenario: Item) -> Iterator[_Line]:
        """Yield the steps before the first fault. Only the final checks hold without that one."""
        is_calm = True
        for each in scenario.children:
            nodes = self._plan.reached(each)
            is_own_block = each.name in self._plan.blocks and any(map(calls_of, nodes))
            has_faults = bool(all_of(n.Fault, nodes))
            if has_faults or (all_of(n.FaultCall, each.node) and not is_own_block):
                is_calm = False
            if runs := all_of(n.Run, nodes):
                names = dict.fromkeys(name.id for run in runs for name in run.workloads)
                yield _Line(f"run {', '.join(names)} for 4s", each)
                is_calm = False
            elif isinstance(each.node, n.Setting | n.Allow):
                continue
            elif is_calm or (all_of(n.OperationSelection, nodes) and not has_faults):
                yield from self._lines(each)
