"""The run without faults of an updated load that has a user's edits."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from planc.init.printing.merging.plan_index import PlanIndex, calls_of, gap_of
from planc.init.printing.merging.plan_items import Author, Item, all_of
from planc.init.starting.stack_session import NotObserved, StackSessions
from planc.init.trying.plan_trial import failures_of, measured, run_lines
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

    def run(self, sessions: StackSessions, variables: Mapping[str, str]) -> None:
        # Without their faults, most scenarios are alike.
        scenarios = reversed(self._plan.declared(n.Scenario))
        for scenario in {tuple(self._steps(each)): each for each in scenarios}.values():
            try:
                self._try(sessions, variables, scenario)
            except NotObserved as error:
                self.untried[scenario] = str(error)

    def warnings(self) -> Iterator[str]:
        operations = self._plan.operations
        for line, problem in self.failures.items():
            yield f"warning: {line.place} does not work, even without faults: {line.words}"
            yield f"  {problem}"
            used = filter(None, map(operations.get, dict.fromkeys(calls_of(line.node))))
            for item in (item for item in (line, *used) if item.author is Author.USER):
                yield f"  {item.place} has your edits, so correct it yourself: {item.words}"
        for scenario, reason in self.untried.items():
            yield f"warning: could not try {scenario.place} without faults: {reason}"

    def _try(self, sessions: StackSessions, variables: Mapping[str, str], scenario: Item) -> None:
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
        for item, outcome in found:
            is_known = is_excused or getattr(item.node, "xfail", None)
            is_bug = outcome.result is Result.FAILED and outcome.kind is not ResultKind.STEP
            if not (gap_of(item.node) or (is_known and is_bug)):
                self.failures.setdefault(item, measured(outcome))

    def _lines(self, item: Item) -> Iterator[_Line]:
        if isinstance(item.node, _LEFT_OUT):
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
