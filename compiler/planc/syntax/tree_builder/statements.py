"""Parser callbacks that build the syntax tree nodes of statements."""

from __future__ import annotations

from typing import Literal

from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import with_fields
from planc.syntax.tree_builder.base import Children
from planc.syntax.tree_builder.expectations import Expectations


class Statements(Expectations):
    def broken(self, span: Span, children: Children) -> n.Broken:
        return n.Broken(span)

    def block(self, span: Span, children: Children) -> tuple[n.Statement, ...]:
        return tuple(children)

    def let(self, span: Span, children: Children) -> n.Let:
        return n.Let(span, children[0], children[1])

    def known_bug(self, span: Span, children: Children) -> n.KnownBug:
        return n.KnownBug(span, children[0])

    def run(self, span: Span, children: Children) -> n.Run:
        *workloads, duration, rate, mark, body = children
        return n.Run(span, tuple(workloads), duration, rate, body or (), xfail=mark)

    def run_until(self, span: Span, children: Children) -> n.Run:
        *workloads, until, within, rate, mark, body = children
        return n.Run(span, tuple(workloads), within, rate, body or (), _wait_condition(until), mark)

    def over(self, span: Span, children: Children) -> n.Over:
        return n.Over(span, children[0], children[1])

    def at(self, span: Span, children: Children) -> n.At:
        when, body = children
        braces = isinstance(body, tuple)
        return n.At(span, when, body if braces else (body,), braces)

    def repeat_times(self, span: Span, children: Children) -> n.RepeatTimes:
        return n.RepeatTimes(span, children[0], children[1])

    def repeat_every(self, span: Span, children: Children) -> n.RepeatEvery:
        return n.RepeatEvery(span, children[0], children[1])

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

    def for_loop(self, span: Span, children: Children) -> n.For:
        return n.For(span, *children)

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

    def when(self, span: Span, children: Children) -> n.When:
        return n.When(span, *children)

    def wait(self, span: Span, children: Children) -> n.Wait:
        return n.Wait(span, children[0])

    def wait_until(self, span: Span, children: Children) -> n.WaitUntil:
        return n.WaitUntil(span, _wait_condition(children[0]), children[1])

    def wait_within(self, span: Span, children: Children) -> n.WaitUntil:
        return self.wait_until(span, children[::-1])

    def mark(self, span: Span, children: Children) -> n.Mark:
        return n.Mark(span, children[0])

    def together(self, span: Span, children: Children) -> n.Together:
        return n.Together(span, children[0])

    def eventually(self, span: Span, children: Children) -> n.Eventually:
        return n.Eventually(span, children[0], _wait_condition(children[1]), xfail=children[2])

    def eventually_until(self, span: Span, children: Children) -> n.Eventually:
        condition, within, mark = children
        return self.eventually(span, [within, condition, mark])

    def always(self, span: Span, children: Children) -> n.Always:
        return n.Always(span, _wait_condition(children[0]), xfail=children[1])

    def abort(self, span: Span, children: Children) -> n.Abort:
        return n.Abort(span, children[0])

    def never(self, span: Span, children: Children) -> n.Never:
        return n.Never(span, _wait_condition(children[0]), xfail=children[1])

    def stays(self, span: Span, children: Children) -> n.Stays:
        return n.Stays(span, children[0], _wait_condition(children[1]), xfail=children[2])

    def invariant(self, span: Span, children: Children) -> n.Node:
        check: n.Node = with_fields(children[0], span=span, invariant=True)
        return check

    def explore(self, span: Span, children: Children) -> n.Explore:
        return n.Explore(span, *children)

    def explore_machine_together(self, span: Span, children: Children) -> n.Explore:
        """Build the walk of a machine whose name the lexer has taken for the keyword."""
        name = "together"
        start = self.source.text.index(name, span.start)
        return n.Explore(span, n.Name(self.span(start, start + len(name)), name), *children)

    def explore_together(self, span: Span, children: Children) -> n.ExploreTogether:
        return n.ExploreTogether(span, children[0], tuple(children[1:]))

    def known_harm(self, span: Span, children: Children) -> n.KnownHarm:
        harm, path, table, reason = children
        return n.KnownHarm(span, harm, *self.client_and_operation(path, "by "), table, reason)

    def play(self, span: Span, children: Children) -> n.Play:
        return n.Play(span, *children)

    def heal(self, span: Span, children: Children) -> n.Heal:
        return n.Heal(span, children[0] if children else None)


def _wait_condition(node: n.Expr | n.CallOutcome | n.PythonCall) -> n.Expr | n.CallOutcome:
    """Return the condition to wait for. A Python call must return a truthy value."""
    return n.CallOutcome(node.span, node) if isinstance(node, n.PythonCall) else node
