"""Semantic analysis of invariants across services: `appears` and `agrees with`."""

from collections.abc import Iterable

from planc import model as m
from planc.analysis.calls.call_resolver import CallResolver
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.hidden_field_checks import FieldScope
from planc.analysis.names.scope import Local, Scope
from planc.syntax import nodes as n
from planc_vocabulary.operation_semantics import UNIQUE_ROLES
from planc_vocabulary.protocols import get_protocol

RESULT = "result"


class CrossServiceResolver:
    def __init__(self, resolver: ExpressionResolver) -> None:
        self.resolver = resolver
        self.problems = resolver.problems
        self.calls = CallResolver(resolver)

    def appears(self, node: n.ExpectAppears, scope: Scope) -> m.Expectation:
        selection, operation = self.selection(node.selection, scope)
        query = (
            self.calls.call(node.query, _for_lookup(scope, operation))
            if isinstance(node.query, n.AnyCall)
            else self.resolver.typed(node.query, scope, "list", "the rows after `in`")
        )
        within = self.bound(node.within, scope)
        if selection is None or operation is None:
            return self.invalid(node)
        if node.id is None:
            identity = self.default_id(node.selection, operation)
        else:
            identity = self.resolver.analyse(node.id, _with_operation(scope, operation))
            self.check_result(selection, operation, identity)
            self.check_id(node.id, operation, identity)
        if query is None or identity is None:
            return self.invalid(node)
        self.check_result(selection, operation, query)
        return m.ExpectAppears(
            span=node.span,
            selection=selection,
            id=identity,
            shared_ids=node.shared_ids,
            times=node.times,
            query=query,
            within=within,
            nothing_else=node.nothing_else,
        )

    def agrees(self, node: n.ExpectAgrees, scope: Scope) -> m.Expectation:
        within = self.bound(node.within, scope)
        selection = operation = values = None
        inner = scope
        if node.selection is not None:
            selection, operation = self.selection(node.selection, scope)
            if operation is None:
                return self.invalid(node)
            inner = _with_operation(scope, operation)
        elif node.variable is not None and node.values is not None:
            values = self.values(node.values, scope)
            inner = scope.inner({node.variable.id: Local("word", span=node.variable.span)})
        first, second = (self.calls.call(each, inner) for each in (node.first, node.second))
        if first is None or second is None:
            return self.invalid(node)
        if selection is not None and operation is not None:
            self.check_result(selection, operation, (first, second))
        return m.ExpectAgrees(
            span=node.span,
            first=first,
            second=second,
            within=within,
            selection=selection,
            variable=node.variable.id if node.variable else "",
            values=values,
        )

    def invalid(self, node: n.Node) -> m.Expectation:
        return m.ExpectCondition(span=node.span, condition=self.resolver.placeholder(node.span))

    def bound(self, node: n.Expr, scope: Scope) -> m.Expression:
        return self.resolver.amount(node, scope, "duration", "`within`", positive=True)

    def values(self, node: n.Expr, scope: Scope) -> m.Expression:
        values = self.resolver.analyse(node, scope)
        if values.type not in ("list", "nodes", "cluster", "any"):
            self.problems.report(
                "wrong-type",
                node.span,
                "`for each` needs a list or nodes",
                help='write a list, as in `for each k in ["a", "b"]`',
            )
        return values

    def selection(
        self, node: n.OperationSelection, scope: Scope
    ) -> tuple[m.OperationSelection | None, m.Operation | None]:
        """Resolve `CLIENT.OPERATION of WORKLOAD`, and return the operation's declaration too."""
        names = self.resolver.names
        workload = names.declared(node.workload, scope, "workload") if node.workload else None
        reference = names.declared(node.client, scope, "client")
        client = names.model(reference.key) if reference else None
        if reference is None or not isinstance(client, m.Client):
            return None, None
        self.calls.check_operation(client, node.operation, None)
        if not client.operations and names.is_complete(client.key):
            self.problems.report(
                "unknown-operation",
                node.operation.span,
                f"the client `{client.name}` declares no operations",
                help=f"declare its parameters in the client: {node.operation.id}(v)",
            )
        selection = m.OperationSelection(
            span=node.span,
            client=reference,
            operation=node.operation.id,
            workload=workload,
            acknowledged=node.acknowledged,
        )
        return selection, client.operation(node.operation.id)

    def default_id(self, node: n.OperationSelection, operation: m.Operation) -> m.Expression | None:
        """Return the operation's only parameter, or its only parameter with unique values."""
        parameters = operation.parameters
        roles = dict(zip(parameters, operation.meaning.roles, strict=False))
        unique = [name for name in parameters if roles.get(name) in UNIQUE_ROLES]
        if len(candidates := unique or parameters) == 1:
            return m.Reference(span=node.span, type="any", name=candidates[0], means="word")
        self.problems.report(
            "operation-without-id",
            node.span,
            f"planc cannot infer what identifies one `{operation.name}`",
            help=f"add {_id_choices(candidates)} before `appears`",
        )
        return None

    def check_id(self, node: n.Expr, operation: m.Operation, identity: m.Expression) -> None:
        is_placeholder = identity == self.resolver.placeholder(node.span)
        if not is_placeholder and not _words(identity) & {RESULT, *operation.parameters}:
            self.problems.report(
                "operation-without-id",
                node.span,
                f"this id is the same for every `{operation.name}`",
                help=f"write {_id_choices(operation.parameters)}",
            )

    def check_result(
        self, selection: m.OperationSelection, operation: m.Operation, part: object
    ) -> None:
        """Report a use of `result` if the operation has no `returns`."""
        client = self.resolver.names.model(selection.client.key)
        declares_result = (
            isinstance(client, m.Client) and get_protocol(client.over, client.program).answers
        )
        uses_result = RESULT in _words(part) and RESULT not in operation.parameters
        if uses_result and declares_result and operation.returns is None:
            self.problems.report(
                "operation-without-id",
                selection.span,
                f"`{operation.name}` has no `result`, because it returns nothing",
                help="add `returns` to the operation, as in `returns json`",
            )


def check_selections(
    problems: DiagnosticSink, items: list[m.Part], declarations: Iterable[m.Declaration]
) -> None:
    """Report an invariant about an operation that no workload, call or flow sends."""
    run = {each.key for item in items if isinstance(item, m.Run) for each in item.workloads}
    declarations = list(declarations)
    workloads = [e for e in declarations if isinstance(e, m.Workload) and e.key in run]
    clients = {e.key: e for e in declarations if isinstance(e, m.Client)}
    called = {(e.client.key, e.operation) for e in items if isinstance(e, m.ClientCall)}
    for each in items:
        if not isinstance(each, m.OperationSelection):
            continue
        operations = clients[each.client.key].operations if each.client.key in clients else ()
        senders = {each.operation, *(e.name for e in operations if each.operation in e.calls)}
        sent = each.workload is None and any((each.client.key, e) in called for e in senders)
        sent = sent or any(
            workload.client.key == each.client.key
            and (each.workload is None or each.workload.key == workload.key)
            and (not workload.mix or not senders.isdisjoint(dict(workload.mix)))
            for workload in workloads
        )
        if not sent:
            place = f" in the workload `{each.workload.name}`" if each.workload else ""
            problems.report(
                "nothing-recorded",
                each.span,
                f"this scenario never sends `{each.client.name}.{each.operation}`{place}",
                help="run a workload whose `mix` has the operation, or call it",
            )


def _with_operation(scope: Scope, operation: m.Operation) -> Scope:
    names = (RESULT, *operation.parameters)
    visible = {name: Local("word") for name in names}
    return FieldScope(scope.file, visible, scope, fields=names, subject="selected operation")


def _for_lookup(scope: Scope, operation: m.Operation | None) -> Scope:
    """Return the scope of the query of `appears`, in which the plan's own names come first."""
    names = (RESULT, *operation.parameters) if operation else ()
    visible = {name: Local("word") for name in names if not scope.declares(name)}
    return FieldScope(scope.file, visible, scope, fields=names, subject="selected operation")


def _words(part: object) -> set[str]:
    return {e.name for e in m.walk(part) if isinstance(e, m.Reference) and e.means == "word"}


def _id_choices(parameters: Iterable[str]) -> str:
    return " or ".join(f"`by {name}`" for name in (*parameters, f"{RESULT}.FIELD"))
