"""Differences between two statuses of a node, as `events.jsonl` stores them.

A status event has either the whole status in `fields`, or a difference from the node's previous
event: `removed` has the path of each field that is gone, and `changed` is a record with only the
new values, nested as the status is. A merge patch (RFC 7396) cannot set a field to null.
"""

from collections.abc import Iterable, Iterator
from typing import Any, TypeIs

Record = dict[str, Any]


def stored_form(earlier: Any, status: Any) -> Record:
    """Return the fields of an event for a status that follows another one."""
    if not (_is_record(earlier) and _is_record(status)):
        return {"fields": status}
    removed: list[list[str]] = []
    changed = _changes(earlier, status, [], removed)
    return {"changed": changed, "removed": removed} if removed else {"changed": changed}


def _is_record(value: Any) -> TypeIs[Record]:
    """JSON would turn other keys into strings, which no path could name."""
    return isinstance(value, dict) and all(type(name) is str for name in value)


def _changes(old: Record, new: Record, path: list[str], removed: list[list[str]]) -> Record:
    removed += ([*path, name] for name in old if name not in new)
    changed = {}
    for name, value in new.items():
        if name not in old:
            changed[name] = value
        elif (before := old[name]) != value:
            if _is_record(before) and _is_record(value):
                value = _changes(before, value, [*path, name], removed)
            elif isinstance(before, dict):
                removed.append([*path, name])  # The new value must not be merged into it.
            changed[name] = value
    return changed


def with_whole_statuses(events: Iterable[Record]) -> Iterator[Record]:
    """Yield the events of one log, and give each status event its whole `fields`."""
    latest: dict[str, Any] = {}
    for event in events:
        if event.get("kind") == "status":
            node = str(event.get("node"))
            if "changed" in event:
                status = latest.get(node)
                for path in event.pop("removed", ()):
                    status = _without(status, path)
                event["fields"] = _merged(status, event.pop("changed"))
            latest[node] = event.get("fields")
        yield event


def _without(value: Any, path: list[str]) -> Any:
    if not (path and isinstance(value, dict) and path[0] in value):
        return value
    name, *rest = path
    if rest:
        return value | {name: _without(value[name], rest)}
    return {each: field for each, field in value.items() if each != name}


def _merged(old: Any, changed: Any) -> Any:
    if not (isinstance(old, dict) and isinstance(changed, dict)):
        return changed
    merged = old | {name: _merged(old.get(name), value) for name, value in changed.items()}
    # The log has the fields of a whole status in this order.
    return merged if len(merged) == len(old) else dict(sorted(merged.items()))
