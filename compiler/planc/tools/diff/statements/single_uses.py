"""Substitution of an edited or new `let` into the check below it, if nothing else reads its name.

`let bad = [...]` and `expect count(bad) == 0` are then compared as one condition.
"""

from collections import Counter
from collections.abc import Iterator

from planc import model as m
from planc.model.rewriting import rewritten
from planc.tools.diff.change_collector import Differ
from planc.tools.diff.normalization.canonical_form import Canonicalizer
from planc.tools.diff.normalization.model_fields import has_only
from planc.tools.diff.statements.local_names import Body

_COMPARISONS = ("<", "<=", ">", ">=", "==", "!=")
_EAGER_OPERATORS = (*_COMPARISONS, "+", "-", "*", "/", "not", "in", "contains")


def with_single_uses_in_place(differ: Differ, old: Body, new: Body) -> tuple[Body, Body]:
    sides = (differ.old_canon, old), (differ.new_canon, new)
    before, after = (
        {(e.name, *canon.side.spelling(e.span)) for e in body if isinstance(e, m.Bind)}
        for canon, body in sides
    )
    edited = {name for name, *_ in before ^ after}
    in_both = {name for name, *_ in before} & {name for name, *_ in after}
    one, other = (_substituted(canon, body, edited, in_both) for canon, body in sides)
    return one, other


def _substituted(canon: Canonicalizer, body: Body, edited: set[str], in_both: set[str]) -> Body:
    if not edited:
        return body
    uses = Counter(e.name for e in m.walk(body) if isinstance(e, m.Reference) and not e.key)
    later: list[m.Statement] = []
    """The lines after the current one, from the last to the next."""
    for line in reversed(body):
        check = None
        if later and isinstance(line, m.Bind) and line.name in edited and uses[line.name] == 1:
            check = _check_with(canon, line, later[-1], shows_let=line.name in in_both)
        if check is None:
            later.append(line)
        else:
            later[-1] = check
    return tuple(reversed(later))


def _check_with(
    canon: Canonicalizer, let: m.Bind, check: m.Statement, *, shows_let: bool
) -> m.Expect | None:
    """Return a check with the value of a `let` in it, or None if that may change its meaning."""
    value = let.value
    if value is None or not has_only(let, "name value") or canon.alias(let, {}):
        return None
    if not isinstance(check, m.Expect) or not has_only(check, "expectation"):
        return None
    whole = check.expectation
    if not isinstance(whole, m.ExpectCondition) or not has_only(whole, "condition"):
        return None
    if any(isinstance(each, m.Call) for each in m.walk((value, whole))):
        return None

    def is_use(part: m.Part) -> bool:
        return isinstance(part, m.Reference) and not part.key and part.name == let.name

    if not any(map(is_use, _eager_parts(whole.condition))):
        return None
    condition = rewritten(whole, lambda part: value if is_use(part) else part).condition
    condition = condition.changed(span=let.span if shows_let else whole.condition.span)
    match condition:
        case m.Operator(op=op, operands=(m.Measure() as measure, limit)) if op in _COMPARISONS:
            bound = m.ExpectMeasure(span=whole.span, measure=measure, form=op, value=limit)
            return check.changed(expectation=bound)
    return check.changed(expectation=whole.changed(condition=condition))


def _eager_parts(part: m.Part) -> Iterator[m.Part]:
    """Yield the parts of an expression that are evaluated exactly once, and must have a value."""
    yield part
    inner: tuple[m.Part, ...] = ()
    match part:
        case m.Operator() if part.op in _EAGER_OPERATORS:
            inner = () if any(each.type == "none" for each in part.operands) else part.operands
        case m.Apply():
            inner = part.arguments
        case m.Member() | m.Element():
            inner = (part.value,)
        case m.Comprehension():
            inner = (part.loops[0].values,)
    for each in inner:
        yield from _eager_parts(each)
