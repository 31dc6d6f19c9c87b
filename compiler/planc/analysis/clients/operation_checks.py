"""Checks that client operations have valid verbs and parameter roles, and use a workload's keys and
values.
"""

from collections.abc import Iterable, Sequence

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.diagnostics import Severity
from planc.source.span import Span
from planc.syntax import nodes as n
from planc_vocabulary.operation_semantics import VALUES, Meaning, parse_meaning
from planc_vocabulary.operation_verbs import LOCAL_READ, VERBS
from planc_vocabulary.parameter_roles import ROLES, implied_role

_VERB_NAMES = [name for verb in VERBS.values() for name in verb.names if name != LOCAL_READ]
"""The names that may follow `as`. A local read is known only by its own name."""


def check_verbs_and_roles(problems: DiagnosticSink, lines: Iterable[n.Operation]) -> None:
    """Report unknown verbs and roles, and operations with more than one key."""
    for line in lines:
        if line.verb is not None and line.verb.id not in _VERB_NAMES:
            message = f"`{line.verb.id}` is not an operation that the checkers know"
            problems.unknown(
                "unknown-meaning", line.verb.span, message, line.verb.id, VERBS, also=_VERB_NAMES
            )
        roles = [role for role in line.roles if role is not None]
        for role in roles:
            if role.id not in ROLES:
                message = f"there is no parameter role `{role.id}`"
                problems.unknown("unknown-meaning", role.span, message, role.id, ROLES)
        keys = [role for role in roles if role.id == "key"]
        for second in keys[1:]:
            problems.report(
                "two-keys",
                second.span,
                f"`{line.name.id}` has two keys",
                label="the second key",
                help="an operation has one key; mark other parts of its address as `part`, "
                "and the destination of a transfer as `target`",
                first=keys[0].span,
            )


def check_workload_settings(
    problems: DiagnosticSink,
    operations: Sequence[m.Operation],
    keys: Span | None,
    values: Span | None,
) -> None:
    """Report `keys` and `values` settings that none of the workload's operations uses."""
    meanings = [parse_meaning(each.means) for each in operations if _has_known_roles(each)]
    if not operations or len(meanings) < len(operations):
        return
    # If a parameter's name does not determine its role, the setting was probably meant for it, and
    # the plan tests something other than it claims. Otherwise the setting is only redundant.
    names = [*each.parameters for each in operations]
    has_ambiguous_names = any(implied_role(name) in (None, "key") for name in names)
    severity = Severity.ERROR if has_ambiguous_names else Severity.WARNING
    if keys is not None and not any(map(uses_keys, meanings)):
        problems.report(
            "unused-keys",
            keys,
            "no operation of this workload uses a key",
            label="these keys are never used",
            help=_key_hint(operations) if has_ambiguous_names else "remove the line",
            severity=severity,
        )
    if values is not None and not any(map(writes_values, meanings)):
        problems.report(
            "unused-values",
            values,
            "no operation of this workload writes a value",
            help="remove the line, or mark the parameter with `value NAME`",
            severity=severity,
        )
    for each, meaning in zip(operations, meanings, strict=True):
        if meaning.verb in ("write", "cas") and meaning.roles == ("key",) and _is_sent_twice(each):
            [name] = each.parameters
            problems.report(
                "value-is-key",
                each.span,
                f"`{each.name}` uses `{name}` as both the key and the value",
                help=f"give the value its own parameter: `{each.name}({name}, v)`",
            )


def _has_known_roles(operation: m.Operation) -> bool:
    """Return whether all roles are known. Unknown roles have been reported already."""
    roles = operation.means.partition("(")[2].rstrip(")").split(", ")
    return bool(operation.means) and all(role in ROLES for role in roles if role)


def _key_hint(operations: Sequence[m.Operation]) -> str:
    first = next(each for each in operations if each.parameters)
    others = first.parameters[1:]
    written = ", ".join((f"key {first.parameters[0]}", *others))
    return (
        f"mark the parameter that is the key, as in `{first.name}({written})`, or remove the line"
    )


def _is_sent_twice(operation: m.Operation) -> bool:
    used = [each for each in m.walk(operation.action) if isinstance(each, m.Reference)]
    return sum(each.means == "parameter" for each in used) > 1


def writes_values(meaning: Meaning) -> bool:
    """Return whether the workload generates a value for an operation."""
    return meaning.verb == "txn" or not VALUES.isdisjoint(meaning.roles)


def uses_keys(meaning: Meaning) -> bool:
    """Return whether the workload chooses a key for an operation."""
    return meaning.verb == "txn" or not {"key", "target", "old"}.isdisjoint(meaning.roles)
