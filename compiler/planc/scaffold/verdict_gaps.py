"""The gaps of a generated plan that are too large for a pass."""

from __future__ import annotations

from collections.abc import Iterator

from planc.scaffold.request_templates import KEY, Request
from planc.scaffold.stack_facts import HEALTH, Entry, Operation, StackFacts


def verdict_gaps(facts: StackFacts) -> list[str]:
    """Return what a run would have to reach in order to pass, each as a phrase."""
    return list(dict.fromkeys(_gaps(facts)))


def _gaps(facts: StackFacts) -> Iterator[str]:
    entries = facts.entries
    operations = [each for entry in entries for each in entry.operations]
    rejected = [each for entry in entries for each in entry.rejected]
    writes = [request for request, _ in rejected if not request.is_read]
    if not operations:
        yield "a successful request"
    elif all(_is_trivial(each, entry) for entry in entries for each in entry.operations):
        yield "a successful request other than a health check"
    elif writes and all(each.request.is_read for each in operations):
        yield f"a successful write, such as {writes[0].label}"
    if broken := [each.label for each, status in rejected if status >= 500 and _is_valid(each)]:
        yield f"an answer without a server error to {', '.join(broken)}"
    yield from facts.doubts
    yield from (each for entry in entries for each in entry.doubts)
    if facts.workers and not any(each.completion for each in operations):
        pending = (each for each in operations if each.stays_pending and not each.has_update)
        yield from (f"the end of the work of {each.request.label}" for each in pending)


def _is_trivial(operation: Operation, entry: Entry) -> bool:
    request = operation.request
    if request.is_read and request.path.rstrip("/") == entry.prefix:
        # A start page may be the whole application.
        is_static = operation.reaches <= {entry.service}
        return 404 in operation.statuses or (is_static and bool(entry.rejected))
    return request.is_read and bool(HEALTH.search(request.path))


def _is_valid(request: Request) -> bool:
    """Many healthy services answer a guessed id or body with 500."""
    if request.guesses_key and not request.has(KEY):
        return False
    if request.is_read or request.is_removal:
        return "?" not in request.path
    return any(request.bodies) and not request.has_reference
