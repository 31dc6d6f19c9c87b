"""Semantic analysis of `let` and `set`, and the rule that no name is replaced silently."""

from dataclasses import replace

from planc import model as m
from planc.analysis.calls.call_resolver import CallResolver
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.expressions.loop_resolver import check_parts, loop_names
from planc.analysis.names.scope import Local, Means, Scope
from planc.diagnostics import Edit, Severity
from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import walk
from planc.syntax.variables import bound_names, written_names
from planc_vocabulary.limits import DECLARATION_CHAIN

_CALLS = (n.ClientCall, n.HttpCall, n.ExecCall, n.PythonCall)
_IGNORED = "_"
"""The name for an item that is not needed, which may therefore repeat."""


class VariableResolver:
    means: Means = "variable"

    def __init__(self, resolver: ExpressionResolver, calls: CallResolver) -> None:
        self.resolver = resolver
        self.problems = resolver.problems
        self.calls = calls

    def let(self, node: n.Let, scope: Scope) -> m.Bind | None:
        name, owner = node.name, scope.owner_of_lets()
        bind, local = self._value(node, scope)
        if bind is not None and bind.value is not None:
            check_parts(self.resolver, name, bind.value)
        if not self._report_duplicate(name, owner):
            if _is_lost_update(node, owner):
                self._report_lost_update(node, owner)
            else:
                self.check_hiding(name, owner)
        if not owner.updated_names().isdisjoint(written_names(node)):
            # Its next value may have another type, as when a cursor ends with `none`.
            local = Local(
                "variable", "any", name.span, is_mutable=True, is_call_result=local.is_call_result
            )
        names = owner.concurrent if scope.is_together else owner.names
        names.update(loop_names(name, replace(local, means=self.means)))
        return bind and bind.changed(is_mutable=local.is_mutable)

    def _report_duplicate(self, names: n.Name, owner: Scope) -> bool:
        for name in bound_names(names):
            if earlier := owner.names.get(name.id) or owner.concurrent.get(name.id):
                if name.id == _IGNORED and earlier.part_of:
                    continue
                self.problems.report(
                    "duplicate-name",
                    name.span,
                    f"`{name.id}` is already defined",
                    first=earlier.span,
                    help=f"choose another name, or update the variable with `set {name.id} = ...`",
                )
                return True
        return False

    def assign(self, node: n.Assign, scope: Scope) -> m.Bind | None:
        name = node.name
        bind, _ = self._value(node, scope)
        variable, keys = self._place(node, scope)
        local = scope.find(variable.id)
        if local is not None and local.is_mutable:
            bind = self._replacing(bind, variable, keys, scope) if bind and keys else bind
            return bind and bind.changed(is_mutable=True, is_update=True)
        if scope.declares(name.id):
            message = f"`{name.id}` is not a variable of this block, so `set` cannot change it"
            help = f"copy it into a variable first, such as `let current = {name.id}`"
        else:
            message = f"there is no variable `{name.id}` here"
            help = f"define it first with `let {name.id} = ...`; a parameter is set in its cluster"
        if not scope.is_incomplete():
            self.problems.report("not-a-variable", name.span, message, help=help)
        return None

    def _place(self, node: n.Assign, scope: Scope) -> tuple[n.Name, list[m.Expression]]:
        """Return the variable that a `set` changes, and the fields and indexes inside it.

        The names of `let a, b` are the items of one variable.
        """
        name, span = node.name, node.name.span
        keys = [
            m.Constant(span=span, type="text", value=each)
            if isinstance(each, str)
            else self.resolver.analyse(each, scope)
            for each in node.path
        ]
        while (local := scope.find(name.id)) and (whole := local.part_of):
            position = max(at for at, each in enumerate(whole.parts) if each.id == name.id)
            keys.insert(0, m.Constant(span=span, type="number", value=position))
            name = n.Name(span, whole.id)
        return name, keys

    def _replacing(
        self, bind: m.Bind, variable: n.Name, keys: list[m.Expression], scope: Scope
    ) -> m.Bind:
        """Make a `set` give the whole variable a copy with one place replaced."""
        assert bind.value is not None, "`spelled_out` names the result of a request first"
        arguments = (self.resolver.analyse(variable, scope), *keys, bind.value)
        copy = m.Apply(span=bind.span, type="any", function="replaced", arguments=arguments)
        return bind.changed(name=variable.id, value=copy)

    def check_hiding(self, name: n.Name, scope: Scope) -> None:
        """Warn if a new name hides a value of an outer block or of the file."""
        for part in name.parts if isinstance(name, n.Unpacking) else ():
            self.check_hiding(part, scope)
        if name.id != _IGNORED and (hidden := _definition(name.id, scope)):
            self.problems.report(
                "hidden-name",
                name.span,
                f"this `{name.id}` hides the outer `{name.id}` until its block ends",
                help="choose another name, or use `set` to update a variable of an outer block",
                first=hidden,
                severity=Severity.WARNING,
            )

    def _value(self, node: n.Let | n.Assign, scope: Scope) -> tuple[m.Bind | None, Local]:
        name, value = node.name, node.value
        if isinstance(value, _CALLS):
            call = self.calls.call(value, scope)
            bind = m.Bind(span=node.span, name=name.id, call=call) if call else None
            return bind, self.calls.result(value, call)
        found = self.resolver.analyse(value, scope)
        size = self.resolver.names.size(found, scope)
        is_range = isinstance(found, m.Interval)
        local = Local("variable", found.type, name.span, size=size, is_range=is_range)
        # The run takes one value after another, so only the checks must stop following a chain.
        used = (scope.find(e.name) for e in m.walk(found) if isinstance(e, m.Reference))
        chain = 1 + max((each.chain for each in used if each), default=0)
        if chain <= DECLARATION_CHAIN.most:
            local = replace(local, value=found, chain=chain)
        return m.Bind(span=node.span, name=name.id, value=found), local

    def _report_lost_update(self, node: n.Let, scope: Scope) -> None:
        name, span = node.name.id, node.span
        keyword = span._replace(
            end=span.start + len("let"), end_line=span.line, end_column=span.column + len("let")
        )
        self.problems.report(
            "discarded-let",
            node.name.span,
            f"this makes a new `{name}` that nothing reads, and the outer `{name}` keeps its value",
            help=f"update the outer variable with `set {name} = ...`",
            first=_definition(name, scope),
            fix=(Edit(keyword, "set"),),
        )


def spelled_out(node: n.Assign, scope: Scope) -> list[n.Let | n.Assign]:
    """Return a `let` and the plain `set`s for which a `set` stands, or nothing if it is plain.

    No plan can write the names of that `let`.
    """
    name, span = node.name, node.span
    if isinstance(name, n.Unpacking):
        targets = sorted(bound_names(name), key=lambda each: each.span.start)
        updates = (n.Assign(span, e, _new_value(e)) for e in targets if e.id != _IGNORED)
        return [n.Let(span, _new_value(name), node.value, node.poll), *updates]
    is_part = node.path or ((local := scope.find(name.id)) and local.part_of)
    if not (is_part and isinstance(node.value, _CALLS)):
        return []
    result = n.Name(name.span, "the result")
    return [
        n.Let(span, result, node.value, node.poll),
        n.Assign(span, name, result, None, node.path),
    ]


def _new_value(name: n.Name) -> n.Name:
    if isinstance(name, n.Unpacking):
        return n.Unpacking(name.span, f"({name.id})", tuple(map(_new_value, name.parts)))
    return name if name.id == _IGNORED else n.Name(name.span, f"the new {name.id}")


def _definition(name: str, scope: Scope) -> Span | None:
    if local := scope.find(name):
        return local.span
    symbol = scope.file.find(name)
    return symbol.span if symbol and symbol.kind == "let" else None


def _is_lost_update(node: n.Let, scope: Scope) -> bool:
    """Return whether a `let` can only have been meant to change an outer variable."""
    name = node.name.id
    outer = next((each for each in scope.chain() if name in each.names), None)
    # An unused name for a call has a purpose: it lets the call fail.
    if outer is None or outer.names[name].means != "variable" or isinstance(node.value, _CALLS):
        return False
    return not _is_read_after(node, scope) and _is_read_after(node, outer)


def _is_read_after(node: n.Let, scope: Scope) -> bool:
    later = [each for each in walk(scope.statements) if each.span.start >= node.span.end]
    defined = {id(each.name) for each in later if isinstance(each, n.Let | n.For)}
    return any(each == node.name and id(each) not in defined for each in later)
