"""The lines that check the durability of a client's writes if the server assigns their keys."""

from collections.abc import Sequence

from planc import model as m
from planc.analysis.names.operation_meaning import meaning_of
from planc_vocabulary.operation_semantics import UNIQUE_ROLES
from planc_vocabulary.operation_verbs import READING_VERBS

_GENERAL = (
    "declare the operations as `NAME(k, v) as write` and `NAME(k) as read`, or check them with "
    "`expect every acknowledged CLIENT.OPERATION appears at least once in call CLIENT.QUERY() "
    "within 5s`"
)
_ID_ENDINGS = ("id", "key", "slug", "code", "token", "number", "pk", "name")
_URL_ENDINGS = ("location", "url", "uri", "href", "self", "link")
_ENVELOPES = ("data", "result", "item", "record")


def read_back_advice(client: m.Client, sent: Sequence[m.Operation]) -> str:
    """Return the help for a client whose operations `no acknowledged write is lost` cannot use."""
    if any(meaning_of(each).verb in ("enqueue", "push") for each in sent):
        return "for messages, write `expect history is at-least-once`"
    writes = [each for each in sent if _method(each) in ("POST", "PUT", "PATCH")]
    writes = [each for each in writes if meaning_of(each).verb not in READING_VERBS]
    if not writes:
        return _GENERAL
    write = min(writes, key=lambda e: (bool(_in_url(e)), _value(e) is None, _method(e) != "POST"))
    edits, value = [], _value(write)
    if value is None:
        free = [each for each in write.parameters if each not in _in_url(write)]
        value = free[0] if free else "v"
        edits.append(
            f"in `{write.name}`, write `value {value}` "
            + (f"for the parameter `{value}`" if free else "as a parameter, and send it")
        )
    if keys := _in_url(write):
        if len(write.parameters) == 2 and len(keys) == 1:
            return (
                f"write `as write` after the parameters of `{write.name}`, and `as read` after "
                "those of an operation that takes the key and returns the value"
            )
        return _GENERAL
    identity, query = _query(client, write, value, edits)
    line = (
        f"expect every acknowledged {client.name}.{write.name} by {identity} appears at least once "
        f"in call {client.name}.{query} within 5s"
    )
    return "; ".join([*edits, f"{'then ' if edits else ''}replace this line with `{line}`"])


def _query(client: m.Client, write: m.Operation, value: str, edits: list[str]) -> tuple[str, str]:
    """Return the id after `by` and the call that reads it back. Add the changes that they need."""
    path = _path(write)
    gets = [each for each in client.operations if _method(each) == "GET"]
    lookups = [each for each in gets if len(each.parameters) == 1]
    own = [each for each in lookups if _path(each).startswith(f"{path}/") or not _path(each)]
    lookup = min(own or lookups, key=lambda each: len(_path(each)), default=None)
    lists = [each for each in gets if not each.parameters and _path(each) == path]
    if lookup is None and lists and (field := _field_of(write, value)):
        if (returned := _last_field(lists[0].returns)) == field:
            return value, f"{lists[0].name}()"
        if returned not in write.parameters and write.returns is None:
            return f"{{ {field}: {value} }}", f"{lists[0].name}()"
    name = lookup.name if lookup else "fetch" if client.operation("fetch") is None else "find"
    if lookup is None:
        edits.append(f'add `{name}(id) GET "{path}/{{id}}" returns json` to the client')
    if write.returns is None:
        edits.append(f"let `{write.name}` return the new id, as with `returns json.id`")
        return value, f"{name}(result)"
    return value, f"{name}({_id_in_result(write, lookup)})"


def _id_in_result(write: m.Operation, lookup: m.Operation | None) -> str:
    parameter = lookup.parameters[0] if lookup else "id"
    returned = _last_field(write.returns)
    if returned.lower().endswith(_URL_ENDINGS):
        takes_url = lookup is not None and not _path(lookup)
        return "result" if takes_url else 'first(captures(result, "([^/]+)/?$"))'
    resource = _path(write).rpartition("/")[2]
    is_record = returned in ("json", *_ENVELOPES) or (
        bool(returned) and resource.startswith(returned) and not returned.endswith(_ID_ENDINGS)
    )
    if not is_record:
        return "result"
    return (
        "result.id"
        if parameter in ("k", "key") or parameter.endswith("id")
        else f"result.{parameter}"
    )


def _last_field(expression: m.Expression | None) -> str:
    match expression:
        case m.Member(field=name) | m.Reference(name=name):
            return name
        case m.Element(index=m.Constant(value=str() as name)):
            return name
    return ""


def _field_of(write: m.Operation, parameter: str) -> str | None:
    """Return the field of the request's JSON that is a parameter."""
    records = (each for each in m.walk(write.action) if isinstance(each, m.RecordOf))
    fields = (pair for each in records for pair in each.named_fields().items())
    found = (name for name, e in fields if isinstance(e, m.Reference) and e.name == parameter)
    return next((name for name in found if name.isidentifier()), None)


def _value(operation: m.Operation) -> str | None:
    """Return a parameter that no two operations share, and that is sent unchanged if one is."""
    roles = zip(operation.parameters, meaning_of(operation).roles, strict=True)
    unique = [n for n, role in roles if role in UNIQUE_ROLES and n not in _in_url(operation)]
    return min(unique, key=lambda each: _field_of(operation, each) is None, default=None)


def _method(operation: m.Operation) -> object:
    action = operation.action
    is_known = isinstance(action, m.HttpCall) and isinstance(action.method, m.Constant)
    return getattr(getattr(action, "method", None), "value", None) if is_known else None


def _path(operation: m.Operation) -> str:
    """Return the constant start of an operation's path. A slash before a parameter stays."""
    assert isinstance(operation.action, m.HttpCall)
    match operation.action.url:
        case m.Constant(value=str() as text):
            return text.partition("?")[0].rstrip("/")
        case m.Template(parts=(str() as text, *_)):
            return text.partition("?")[0]
    return ""


def _in_url(operation: m.Operation) -> list[str]:
    assert isinstance(operation.action, m.HttpCall)
    used = (each for each in m.walk(operation.action.url) if isinstance(each, m.Reference))
    return [each.name for each in used if each.name in operation.parameters]
