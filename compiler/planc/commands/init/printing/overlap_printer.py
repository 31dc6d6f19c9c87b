"""Printer of the scenario in which the recorded requests overlap, and stop half-way."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from planc.commands.init.learning.lessons import SessionCall
from planc.commands.init.printing.draft import ExploredCall, Line, free_name
from planc.commands.init.printing.flow_values import Value
from planc.commands.init.printing.operation_names import noun_of
from planc.commands.init.printing.session_printer import SessionPrinter
from planc.commands.init.printing.stack_names import StackNames
from planc.syntax.printer import printed

TITLE = "requests that overlap or stop half-way do no harm"
_UNUSED = '"not sent"'
"""The argument for a parameter that only the final checks read."""


def overlap_scenario(set_up: Sequence[Line], calls: Sequence[Line], limit: str = "") -> list[Line]:
    return [
        f'scenario "{TITLE}" {{',
        'allow idle-faults "a service with one worker cannot overlap requests"',
        *set_up,
        *overlap_block(calls, limit),
        "}",
        "",
    ]


def overlap_block(calls: Sequence[Line], limit: str) -> list[Line]:
    return [f"explore together {limit} {{", *calls, "}"]


class OverlapPrinter:
    def __init__(self, session: SessionPrinter, names: StackNames) -> None:
        self._session, self._names = session, names
        self._numbers: dict[int, str] = {}
        self._results: dict[int, str] = {}

    def lines(self) -> Iterator[Line]:
        session, calls = self._session, self._session.lesson.session.calls
        reads: set[object] = set()
        for at, call in enumerate(calls):
            step, index = call.step, call.step.index
            later = {value for each in calls[at + 1 :] for value in self._sent(each)}
            request = (step.door, step.label, *(each.origin for each in step.slots))
            if step.is_read and request in reads and not later.intersection(session.gives(step)):
                continue
            reads.add(request)
            if index in later:
                self._numbers[index] = self._variable(f"{noun_of(step)}_n", call)
                yield f"let {self._numbers[index]} = unique_number()"
            operation, parameters = self._operation(call)
            arguments = [self._argument(call, each) for each in parameters]
            text = session.client(step.door).call(operation, *arguments)
            if later.intersection(session.gives(step)):
                self._results[index] = self._variable(session.result_name(step), call)
                text = f"let {self._results[index]} = {text}"
            yield ExploredCall(text, session.lesson, step)

    def _variable(self, name: str, call: SessionCall) -> str:
        qualifiers = [f"of_{self._session.operation(call.step)}"]
        return self._names.unique(free_name(name, qualifiers, self._names.is_free))

    def _sent(self, call: SessionCall) -> list[Value]:
        """Return the values that a call sends, except those from its own pages."""
        steps = [*(self._session.script.steps[each] for each in call.pages), call.step]
        values = dict.fromkeys(each for step in steps for each in self._session.sent(step))
        return [each for each in values if isinstance(each, int) or each.step not in call.pages]

    def _argument(self, call: SessionCall, value: Value) -> str:
        if value not in self._sent(call):
            return _UNUSED
        if isinstance(value, int):
            return self._numbers.get(value, "unique_number()")
        return printed(self._session.in_result(value, self._results[value.step]))

    def _operation(self, call: SessionCall) -> tuple[str, list[Value]]:
        """Declare a request, or the flow that gets fresh tokens for it. Return its parameters."""
        session, last = self._session, call.step
        if not call.pages:
            return session.operation(last), session.parameters(last)
        names = {each: session.name_in_flow(last, each) for each in self._sent(call)}
        known, lines = dict(names), []
        for step in (*(session.script.steps[each] for each in call.pages), last):
            arguments = ", ".join(known.get(each, _UNUSED) for each in session.parameters(step))
            is_used = step is not last or session.gives(last)
            let = f"let {session.result_name(step)} = " if is_used else ""
            lines.append(f"{let}call {session.operation(step)}({arguments})")
            known |= {each: printed(session.in_result(each)) for each in session.gives(step)}
        returns = session.result_name(last) if session.gives(last) else ""
        name = f"{session.operation(last)}_from_page"
        return session.client(last.door).flow(name, [*names.values()], lines, returns), [*names]
