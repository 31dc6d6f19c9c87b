"""Comparison of two versions of a client's routing and operations, in particular of which responses
count as failures.
"""

from collections.abc import Iterator
from typing import get_args

from planc import model as m
from planc.analysis.names.operation_meaning import meaning_of
from planc.source.span import Span
from planc.tools.diff.change import (
    DIFFERENT,
    NEUTRAL,
    STRONGER,
    WEAKER,
    Verdict,
    by_size,
    combine_verdicts,
)
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.conditions import condition_comparison, stricter_edit_caveats
from planc.tools.diff.conditions.strictness import field
from planc.tools.diff.declarations.flow_comparison import compare_flows
from planc.tools.diff.normalization.canonical_form import Form
from planc.tools.diff.revisions.declaration_usage import DeclarationUsage
from planc_vocabulary.operation_verbs import (
    LOCAL_READ,
    OWNERS,
    PERSISTENT_VERBS,
    PUBLISHING_VERBS,
    VERBS,
    SoughtVerb,
)
from planc_vocabulary.protocols import get_protocol

NOT_CHECKED = stricter_edit_caveats.always(
    "a response that counts as a failure is not checked in the history"
)
OTHER_ROUTE = stricter_edit_caveats.always("a client no longer stays with one node")

_OF_KEYLESS_DATA = frozenset({*PERSISTENT_VERBS, *PUBLISHING_VERBS, "pop"})
"""Without a key, these verbs tell planc whether a client's only object can change or be empty."""
_NEVER: Form = ("=", "bool", False)
_ROUTE_RANKS = {"leader": 0, "sticky": 1, "any": 2, "each": 2}
"""A rank for the number of nodes that one client's requests reach."""


def compare_routes(old: str | None, new: str | None) -> Verdict | None:
    """Compare two routes. A client that calls fewer nodes observes fewer inconsistencies."""
    return by_size(
        _ROUTE_RANKS.get(old or "sticky", 1), _ROUTE_RANKS.get(new or "sticky", 1), STRONGER
    )


def holds_more(
    differ: Differ, old: m.Expression | None, new: m.Expression | None, more: Verdict
) -> Verdict | None:
    """Return `more` if an optional condition holds for more responses than before."""
    before, after = differ.forms(old, new, Scope())
    wider = condition_comparison.compare_conditions(before or _NEVER, after or _NEVER)
    return wider and (wider if more is WEAKER else wider.mirrored)


def compare_operations(differ: Differ, old: m.Client, new: m.Client) -> None:
    before, after = ({each.name: each for each in part.operations} for part in (old, new))
    shared = [(before[name], after[name]) for name in before if name in after]
    inheriting = [pair for pair in shared if _has_only_other_client_rules(differ, *pair)]
    if inheriting:
        _compare_client_rules(differ, inheriting, new)
    for name in sorted({*before, *after} - {each.name for each, _ in inheriting}):
        a, b = before.get(name), after.get(name)
        is_respelled = (
            a and b and a.parameters != b.parameters and _only_renames_parameters(differ, a, b, new)
        )
        if (
            a
            and b
            and isinstance(a.action, m.Flow)
            and isinstance(b.action, m.Flow)
            and not is_respelled
        ):
            compare_flows(differ, a.action, b.action, f"the flow `{new.name}.{name}`")
            a = a.changed(action=None)
            b = b.changed(action=None)
        if not differ.same(a, b, Scope()):
            verdict = _compare_operation(differ, a, b, new) if a and b else DIFFERENT
            reason = "" if a and b else _unnamed_use(differ, old, (before | after)[name])
            if not ((a and b) or reason):
                verdict = NEUTRAL
            if not (a and b) and name == LOCAL_READ:
                verdict = STRONGER if b else WEAKER
            if a and b and _only_renames_parameters(differ, a, b, new):
                verdict = NEUTRAL
            failure_condition_changed = (
                a
                and b
                and not differ.same((a.fails_when, a.returns), (b.fails_when, b.returns), Scope())
            )
            texts = _texts_with_rules(differ, a, b) if a and b else None
            differ.add(verdict, "client", f"an operation of `{new.name}` ({name})", a, b,
                       texts=texts, reason=reason,
                       caveat=NOT_CHECKED if failure_condition_changed else None)  # fmt: skip


def _has_only_other_client_rules(differ: Differ, old: m.Operation, new: m.Operation) -> bool:
    """Return whether an operation has changed only by a `fails when` or the like of its client."""
    one, other = (each.changed(fails_when=None, unknown_when=None) for each in (old, new))
    return (
        differ.old.spelling(old.span) == differ.new.spelling(new.span)
        and _texts_with_rules(differ, old, new) is not None
        and differ.same(one, other, Scope())
        and not differ.same(old, new, Scope())
    )


def _compare_client_rules(
    differ: Differ, operations: list[tuple[m.Operation, m.Operation]], client: m.Client
) -> None:
    """Add one change for all operations that take the edited conditions from their client."""
    verdict = combine_verdicts(_compare_operation(differ, *pair, client) for pair in operations)
    texts, lines, conditions = [], [], []
    for side, own in zip((differ.old, differ.new), zip(*operations, strict=True), strict=True):
        rules = dict.fromkeys(rule for each in own for rule in _inherited_rules(each))
        texts.append(", ".join(f"{word} when {side.text(span)}" for word, span in rules))
        lines.append(next((span for _, span in rules), None))
        conditions.append(tuple((each.fails_when, each.unknown_when) for each in own))
    fails_alike = all(differ.same(a.fails_when, b.fails_when, Scope()) for a, b in operations)
    differ.add(verdict, "client", f"the outcomes of `{client.name}`", conditions[0], conditions[1],
               texts=(texts[0], texts[1]), lines=(lines[0], lines[1]),
               caveat=None if fails_alike else NOT_CHECKED)  # fmt: skip


def _texts_with_rules(differ: Differ, old: m.Operation, new: m.Operation) -> tuple[str, str] | None:
    """Show the conditions that operations take from their client, which their own lines lack."""
    sides = ((differ.old, old), (differ.new, new))
    rules = [
        "".join(f" ({word} when {side.text(span)})" for word, span in _inherited_rules(operation))
        for side, operation in sides
    ]
    if rules[0] == rules[1]:
        return None
    return differ.old.text(old.span) + rules[0], differ.new.text(new.span) + rules[1]


def _inherited_rules(operation: m.Operation) -> Iterator[tuple[str, Span]]:
    own = operation.span
    for word, condition in (("fails", operation.fails_when), ("unknown", operation.unknown_when)):
        spans = (each.span for each in m.walk(condition) if isinstance(each, m.Item))
        if outside := next((e for e in spans if not own.start <= e.start < own.end), None):
            yield word, outside


def _unnamed_use(differ: Differ, old: m.Client, operation: m.Operation) -> str:
    """Say how an existing scenario may use an operation that no line names, or return ""."""
    usage, meaning = DeclarationUsage(differ.old), meaning_of(operation)
    verb, is_keyless = meaning.verb, "key" not in meaning.roles
    if operation.name == OWNERS:
        return "it decides which nodes must have a key"
    for load in differ.old.declarations.values():
        if isinstance(load, m.Workload) and load.client.key == old.key and usage.of(load.key):
            if not load.mix:
                return f"the workload `{load.name}` has no `mix`, so it sends every operation"
            if verb in get_args(SoughtVerb) or (is_keyless and verb in _OF_KEYLESS_DATA):
                return f"the checks of the workload `{load.name}` may use it as the verb `{verb}`"
            if "client" in meaning.roles:
                return f"the role `client` decides where the sessions of `{load.name}` end"
    return ""


def _only_renames_parameters(
    differ: Differ, old: m.Operation, new: m.Operation, client: m.Client
) -> bool:
    """A workload makes up the arguments of its operations by the names of their parameters."""
    loads = (each for each in differ.new.declarations.values() if isinstance(each, m.Workload))
    if any(e.client.key == client.key and (not e.mix or new.name in dict(e.mix)) for e in loads):
        return False
    if new.action is None or any(meaning_of(each).verb in VERBS for each in (old, new)):
        return False
    names = ({name: ("parameter", i) for i, name in enumerate(e.parameters)} for e in (old, new))
    one, other = (each.changed(parameters=(), means="") for each in (old, new))
    return differ.same(one, other, Scope(*names))


def _compare_operation(
    differ: Differ, old: m.Operation, new: m.Operation, client: m.Client
) -> Verdict:
    one, other = (e.changed(returns=None, fails_when=None, unknown_when=None) for e in (old, new))
    if not differ.same(one, other, Scope()):
        return DIFFERENT
    before, after = differ.forms(old.returns, new.returns, Scope())
    returns = _compare_returns(before, after)
    if returns and _is_query(differ, client, new.name):
        # Without `returns`, a query gives its whole response.
        whole = ("name", next(iter(get_protocol(client.over).answer), ""))
        returns = _compare_queried(before or whole, after or whole)
    verdicts = (
        returns,
        holds_more(differ, old.fails_when, new.fails_when, STRONGER),
        holds_more(differ, old.unknown_when, new.unknown_when, WEAKER),
    )
    verdict = combine_verdicts(filter(None, verdicts))
    return DIFFERENT if verdict is NEUTRAL else verdict


def _is_query(differ: Differ, client: m.Client, name: str) -> bool:
    """Return whether an `appears` or an `agrees with` of either revision reads an operation."""
    identity = differ.new.identity(client.key)
    return any(
        isinstance(call, m.ClientCall)
        and (side.identity(call.client.key), call.operation) == (identity, name)
        for side in (differ.old, differ.new)
        for plan in side.snapshot.plans.values()
        for scenario in plan.scenarios
        for check in m.walk(scenario)
        if isinstance(check, m.ExpectAppears | m.ExpectAgrees)
        for call in check.calls
    )


def _compare_queried(old: Form, new: Form) -> Verdict:
    """Compare the results of a query. A part of the former result leaves the rest unchecked."""
    if _is_part(new, old):
        return WEAKER
    return STRONGER if _is_part(old, new) else _compare_returns(old, new) or DIFFERENT


def _is_part(part: Form, whole: Form) -> bool:
    """Return whether an expression selects items or fields from another one."""
    match part:
        case ("Member" | "Element", *_):
            inner = field(part, "value")
        case ("apply", "first" | "last" | "len" | "count", _, (inner,)):
            pass
        case ("apply", "without", _, (inner, *names)):
            if whole[:2] == ("apply", "without") and whole[3][0] == inner:
                return set(whole[3][1:]) < set(names)
        case ("RecordOf", *_) if whole[0] == "RecordOf":
            return set(field(part, "fields")) < set(field(whole, "fields"))
        case _:
            return False
    return bool(inner == whole) or _is_part(inner, whole)


def _compare_returns(old: Form, new: Form) -> Verdict | None:
    """Compare `returns` clauses. No clause, a constant or `or none` checks less of the response."""
    if old == new:
        return None
    for one, other, verdict in ((old, new, WEAKER), (new, old, STRONGER)):
        reads_response = one is not None and one[0] != "="
        if reads_response and (other is None or other[0] == "=" or other == ("or_none", one)):
            return verdict
    return DIFFERENT
