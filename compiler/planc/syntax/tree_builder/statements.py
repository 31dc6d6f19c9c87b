"""Parser callbacks that build the syntax tree nodes of statements."""

import re
from itertools import groupby
from typing import Any, Literal

from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.lexer import SETTINGS_OF_RUN
from planc.syntax.traversal import with_fields
from planc.syntax.tree_builder.base import Children, Option
from planc.syntax.tree_builder.expectations import Expectations
from planc.syntax.tree_builder.plain_rules import node, node_with_items, sequence
from planc_vocabulary.overlaps import ADVISORY
lazy from planc.diagnostics.spelling import did_you_mean

_CLOSING = re.compile(r"(?:\s*\))+")


class Statements(Expectations):
    block = sequence
    known_bug = node(n.KnownBug)
    over = node(n.Over)
    when = node(n.When)
    wait = node(n.Wait)
    mark = node(n.Mark)
    together = node(n.Together)
    within = node(n.Within)
    titled_part = node(n.TitledPart)
    after_scenario = node(n.AfterScenario)
    abort = node(n.Abort)
    explore = node(n.Explore)
    explore_together = node_with_items(n.ExploreTogether, after=1)
    play = node(n.Play)

    def broken(self, span: Span, children: Children) -> n.Broken:
        return n.Broken(span)

    def let(self, span: Span, children: Children) -> n.Let:
        name, value = children
        self._check_bare(name, value)
        return n.Let(span, name, *_with_poll(value))

    def _check_bare(self, name: n.Name, value: object) -> None:
        if isinstance(value, n.ListLiteral) and value.bare and not isinstance(name, n.Unpacking):
            # `let limit = 1,000` must not become a list.
            help = "write a list in brackets, and a long number as `1_000`"
            self.report("PLC0141", value.span, "one name cannot take several values", help=help)

    def assign(self, span: Span, children: Children) -> n.Assign:
        name, *path, value = children
        self._check_bare(name, value)
        return n.Assign(span, name, *_with_poll(value), tuple(path))

    def field_step(self, span: Span, children: Children) -> Any:
        return children[0]

    def call_statement(self, span: Span, children: Children) -> n.CallStatement:
        return n.CallStatement(span, *_with_poll(children[0]))

    def run(self, span: Span, children: Children) -> n.Run:
        *parts, mark, body = children
        names = tuple(each for each in parts if isinstance(each, n.Name))
        rest = self._with_shares(self._with_targets(parts[len(names) :]))
        rates = (Option("rate", e.span, e) for e in rest if isinstance(e, n.Rate))
        values = self.options([*(each for each in rest if isinstance(each, Option)), *rates])
        until, duration = values.get("until") or (None, values.get("duration"))
        if until and "duration" in values:
            message = "a run lasts `for` a duration, or `until` a condition holds, but not both"
            help = "remove `for`; `within` is the longest that the run can take"
            self.report("PLC0141", values["duration"].span, message, help=help)
        rate = values.get("rate")
        steady = rate.start if rate and rate.end is None else None
        lines = (each for each in rest if isinstance(each, n.Node))
        settings = tuple(each for each in lines if not (steady and isinstance(each, n.Rate)))
        return n.Run(span, names, duration, steady, body or (), until, mark, settings)

    def further_target(self, span: Span, children: Children) -> Option:
        return Option("target", span, children[0])

    def _with_targets(self, parts: Children) -> Children:
        """Join each further target to the `nodes` before it."""
        joined: Children = []
        for is_further, group in groupby(
            parts, lambda e: isinstance(e, Option) and e.name == "target"
        ):
            if not is_further:
                joined += group
                continue
            further, nodes = list(group), joined.pop()
            targets = [*nodes.arguments, *(each.value for each in further)]
            listed = self.targets(targets[0].span.to(further[-1].span), targets)
            joined.append(with_fields(nodes, span=nodes.span.to(listed.span), arguments=(listed,)))
        return joined

    def _with_shares(self, parts: Children) -> Children:
        """Join each further share to the `mix` or the `steps` before it."""
        joined: Children = []
        for each in parts:
            if type(each) is not tuple:
                joined.append(each)
            elif isinstance(last := joined[-1], n.Mix | n.TransactionSteps) and last.parts:
                span = self.span(last.span.start, self._end_with_parentheses(each[1].span.end))
                joined[-1] = with_fields(last, span=span, parts=(*last.parts, each))
            else:
                message = f"`{each[0].id}` is no setting, and no `mix` comes directly before it"
                settings = sorted(map(str.lower, SETTINGS_OF_RUN))
                help = did_you_mean(each[0].id, settings) or "write `mix` before a share"
                self.report("PLC0130", each[0].span, message, help=help)
        return joined

    def _end_with_parentheses(self, end: int) -> int:
        """The span of an expression lacks the parentheses around it."""
        found = _CLOSING.match(self.source.text, end)
        return found.end() if found else end

    def repeat_every(self, span: Span, children: Children) -> n.RepeatEvery:
        period, body = children
        return n.RepeatEvery(span, period, body if isinstance(body, tuple) else (body,))

    def run_until(self, span: Span, children: Children) -> Option:
        return Option("until", span, (_wait_condition(children[0]), children[1]))

    def at(self, span: Span, children: Children) -> n.At:
        when, body = children
        braces = isinstance(body, tuple)
        return n.At(span, when, body if braces else (body,), braces)

    def repeat_until(self, span: Span, children: Children) -> n.RepeatUntil:
        condition, within, body = children
        return n.RepeatUntil(span, _wait_condition(condition), within, body)

    def pick_one(self, span: Span, children: Children) -> n.Pick:
        return n.Pick(span, None, self._choices(children))

    def pick_some(self, span: Span, children: Children) -> n.Pick:
        return n.Pick(span, children[0], self._choices(children[1:]))

    def _choices(self, children: Children) -> tuple[n.Weighted, ...]:
        return tuple(choice for choice in children if isinstance(choice, n.Weighted))

    def weighted(self, span: Span, children: Children) -> n.Weighted:
        weight, body = children
        if body is None:
            return n.Weighted(span, weight, ())
        braces = isinstance(body, tuple)
        return n.Weighted(span, weight, body if braces else (body,), braces)

    def repeat_times(self, span: Span, children: Children) -> n.RepeatTimes:
        times, together, body = children
        return n.RepeatTimes(span, times, body, together=together is not None)

    def for_loop(self, span: Span, children: Children) -> n.For:
        name, values, together, body = children
        return n.For(span, name, values, body, together=together is not None)

    def find_largest(self, span: Span, children: Children) -> n.For:
        name, values, body = children
        return n.For(span, name, values, body, largest=True)

    def for_like(self, span: Span, children: Children) -> n.For:
        return self._generated(span, children, "like")

    def for_unlike(self, span: Span, children: Children) -> n.For:
        return self._generated(span, children, "unlike")

    def for_python(self, span: Span, children: Children) -> n.For:
        return self._generated(span, children, "python")

    def _generated(
        self, span: Span, children: Children, form: Literal["like", "unlike", "python"]
    ) -> n.For:
        name, count, described, body = children
        generator = n.Generated(count.span, count, form)
        return n.For(span, name, described, body, generated=generator)

    def wait_until(self, span: Span, children: Children) -> n.WaitUntil:
        return n.WaitUntil(span, _wait_condition(children[0]), children[1])

    def wait_within(self, span: Span, children: Children) -> n.WaitUntil:
        return self.wait_until(span, children[::-1])

    def eventually(self, span: Span, children: Children) -> n.Eventually:
        return n.Eventually(span, children[0], _wait_condition(children[1]), xfail=children[2])

    def eventually_until(self, span: Span, children: Children) -> n.Eventually:
        condition, within, mark = children
        return self.eventually(span, [within, condition, mark])

    def always(self, span: Span, children: Children) -> n.Always:
        return n.Always(span, _wait_condition(children[0]), xfail=children[1])

    def never(self, span: Span, children: Children) -> n.Never:
        return n.Never(span, _wait_condition(children[0]), xfail=children[1])

    def stays(self, span: Span, children: Children) -> n.Stays:
        return n.Stays(span, children[0], _wait_condition(children[1]), xfail=children[2])

    def invariant(self, span: Span, children: Children) -> n.Node:
        check: n.Node = with_fields(children[0], span=span, invariant=True)
        return check

    def explore_machine_together(self, span: Span, children: Children) -> n.Explore:
        """Build the walk of a machine whose name the lexer has taken for the keyword."""
        name = "together"
        start = self.source.text.index(name, span.start)
        return n.Explore(span, n.Name(self.span(start, start + len(name)), name), *children)

    def known_harm(self, span: Span, children: Children) -> n.KnownHarm:
        harm, path, table, reason = children
        return n.KnownHarm(span, harm, *self.client_and_operation(path, "by "), table, reason)

    def allowed_harm(self, span: Span, children: Children) -> n.KnownHarm:
        harm, path, table, reason = children
        call = self.client_and_operation(path, "by ")
        return n.KnownHarm(span, harm, *call, table, reason, "allow")

    def no_advisory(self, span: Span, children: Children) -> n.KnownHarm:
        path, table = children
        start = self.source.text.index(ADVISORY, span.start)
        subject = n.Name(self.span(start, start + len(ADVISORY)), ADVISORY)
        call = self.client_and_operation(path, "by ")
        return n.KnownHarm(span, subject, *call, table, None, "expect")

    def declared_job(self, span: Span, children: Children) -> n.KnownHarm:
        subject, path, table, within = children
        call = self.client_and_operation(path, "by ")
        return n.KnownHarm(span, subject, *call, table, None, "expect", within)

    def heal(self, span: Span, children: Children) -> n.Heal:
        return n.Heal(span, children[0] if children else None)


def _with_poll(value: Any) -> tuple[Any, n.Poll | None]:
    return value if type(value) is tuple else (value, None)


def _wait_condition(value: n.Expr | n.CallOutcome | n.PythonCall) -> n.Expr | n.CallOutcome:
    """Return the condition to wait for. A Python call must return a truthy value."""
    return n.CallOutcome(value.span, value) if isinstance(value, n.PythonCall) else value
