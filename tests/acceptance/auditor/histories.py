"""Rules for properties of the history. They rely on written values that are unique."""

from collections import Counter, defaultdict
from dataclasses import dataclass
from math import inf

from .outcomes import CannotAudit, Contradiction
from .record import Operation
from .windows import WINDOW, within

PROPERTY = rf"expect history(?: of (?P<load>\w+))? is (?P<name>[\w-]+){WINDOW}"
NO_LOST_WRITE = "expect no acknowledged write is lost"
_REGISTER_VERBS = {"read", "write", "cas", "delete"}
_OF_FINAL_STATE = {"set-total", "at-least-once", "exactly-once", "queue-total"}
"""The properties that hold at each node, also at a follower that the client avoids."""
_INSERTIONS = {"add", "append", "enqueue"}


def history_property(passed, load, name, window):
    if name not in _PROPERTIES:
        raise CannotAudit(f"there is no rule for `{name}`")
    operations = _operations(passed, covers_followers=name in _OF_FINAL_STATE)
    if load:
        keys = {each.key for each in operations if each.workload == load}
        operations = [e for e in operations if e.workload in (load, "") and e.key in keys]
    if window:
        inside = set(within(window, [each for each in operations if each.workload], passed))
        operations = [e for e in operations if e in inside or e.verb in ("write", "cas", "delete")]
    return _PROPERTIES[name](operations)


def _operations(passed, *, covers_followers):
    """Return every request up to the next step, whichever check has sent it."""
    until = passed.next_step
    return [
        each
        for each in passed.record.history
        if each.invoked < until and not each.extra.get("internal")
        if not each.extra.get("off_route") or (covers_followers and each.extra.get("at_follower"))
    ]


def _by_key(operations, is_wanted):
    """Return the operations of each key whose set of verbs is wanted."""
    keys = defaultdict(list)
    for each in operations:
        keys[each.key].append(each)
    return [each for each in keys.values() if is_wanted({operation.verb for operation in each})]


def _registers(operations):
    keyed = [each for each in operations if each.key[1] is not None]
    return _by_key(keyed, lambda verbs: "write" in verbs and verbs <= _REGISTER_VERBS)


def _collections(operations):
    return _by_key(operations, lambda verbs: verbs & _INSERTIONS and "remove" not in verbs)


def _required(groups, what):
    if not groups:
        raise CannotAudit(f"the history has no {what}")
    return groups


# --- registers ---


@dataclass
class _Value:
    """The time in which a register must have had a value, as in Gibbons and Korach (1997)."""

    stored_by: float
    """The first time at which its write or a read of it had ended."""
    latest: Operation
    """Of its write and its reads, the one that began last."""


def _linearizable(operations):
    for register in _required(_registers(operations), "register"):
        yield from _impossible_reads(register)


def _impossible_reads(register):
    changes = [each for each in register if each.verb in ("write", "cas")]
    counts = Counter(each.written for each in changes)
    writes = {each.written: each for each in changes if counts[each.written] == 1}
    values = {each: _Value(each.completed, each) for each in register if _has_changed(each)}
    first_stored = min((each.stored_by for each in values.values()), default=inf)
    may_be_absent = any(each.verb == "delete" and not each.is_failed for each in register)
    reads = [each for each in register if each.verb == "read" and each.is_ok]
    # Otherwise the service may return its values in another form.
    returns_writes = any(each.returned in counts for each in reads)
    for read in reads:
        is_unknown = returns_writes and read.value is not None and read.returned not in counts
        if read.value is None and not may_be_absent and read.invoked > first_stored:
            yield Contradiction(f"{read} found nothing after an acknowledged write")
        elif is_unknown and read.invoked > first_stored:
            yield Contradiction(f"{read} returned a value that nobody wrote")
        elif write := writes.get(read.returned):
            if write.is_failed or write.invoked > read.completed:
                yield Contradiction(f"{read} cannot have seen {write}")
            value = values.setdefault(write, _Value(inf, write))
            value.stored_by = min(value.stored_by, read.completed)
            value.latest = max(value.latest, read, key=lambda each: each.invoked)
    # Two values conflict if each must have been stored before the other was last seen.
    longest = None
    for value in sorted(values.values(), key=lambda each: each.stored_by):
        is_overtaken = longest and longest.latest.invoked > value.stored_by
        if is_overtaken and value.latest.invoked > longest.stored_by:
            yield Contradiction(f"{longest.latest} is stale, because of {value.latest}")
        if longest is None or value.latest.invoked > longest.latest.invoked:
            longest = value


def _has_changed(operation):
    # A cas that returns false has compared, and changed nothing.
    return operation.verb != "read" and operation.is_ok and operation.value is not False


def _read_your_writes(operations):
    for register in _required(_registers(operations), "register"):
        for process in {each.process for each in register if each.verb == "read"}:
            own = [each for each in register if each.process == process]
            written = {each.written for each in own if each.verb in ("write", "cas")}
            if not any(each.verb == "delete" for each in register):
                written.add(None)
            own = [each for each in own if each.verb != "read" or each.returned in written]
            yield from _impossible_reads(own)


def _missing_values(register, final):
    return _impossible_reads([*(each for each in register if each.verb != "read"), final])


# --- collections ---


def _missing_elements(collection, final):
    if not isinstance(final.value, list | None):
        return
    taken = [each for each in collection if each.verb == "dequeue"]
    if any(not each.is_ok and not each.is_failed for each in taken):
        return  # A dequeue without an answer may have removed any element.
    found = {element for each in (*taken, final) for element in each.returned_elements}
    inserted = [each for each in collection if each.verb in _INSERTIONS]
    if found and found.isdisjoint(each.written for each in inserted):
        return  # The service returns its elements in another form.
    for each in inserted:
        if each.is_ok and each.completed < final.invoked and each.written not in found:
            yield Contradiction(f"{final} lacks {each}")


def _final_reads(operations):
    """Return the final reads and the dequeues of a key that follow its last change."""
    changes = (each for each in operations if each.verb not in ("read", "dequeue"))
    last = max(each.invoked for each in changes)
    reads = (each for each in operations if each.name == "final_read" or each.verb == "dequeue")
    return [each for each in reads if each.is_ok and each.invoked > last]


def _complete(operations):
    if any(each.is_of_subscriber for each in operations):
        raise CannotAudit("there is no rule for subscribers")
    collections = [each for each in _collections(operations) if _final_reads(each)]
    for collection in _required(collections, "final read of a collection"):
        yield from _missing_elements(collection, _final_reads(collection)[-1])


def _exactly_once(operations):
    yield from _complete(operations)
    for collection in _collections(operations):
        sent = Counter(each.written for each in collection if each.verb in _INSERTIONS)
        taken = (each for each in collection if each.verb == "dequeue" and each.is_ok)
        received = Counter(element for each in taken for element in each.returned_elements)
        for element, count in received.items():
            if count > sent[element] > 0:
                yield Contradiction(f"{element} was delivered {count} times")


def no_lost_write(passed):
    operations = [e for e in _operations(passed, covers_followers=True) if e.invoked <= passed.at]
    groups = [(_missing_values, each) for each in _registers(operations)]
    groups += [(_missing_elements, each) for each in _collections(operations)]
    groups = [(missing, each) for missing, each in groups if _final_reads(each)]
    for missing, group in _required(groups, "final read of a register or a collection"):
        *earlier, last = _final_reads(group)
        yield from missing(group, last)
        for read in (each for each in earlier if each.name == "final_read"):
            yield from (Contradiction(e.text, ("catch-up",)) for e in missing(group, read))


# --- numbers ---


def _unique_ids(operations):
    answered = [each for each in operations if each.is_ok and each.value is not None]
    if len({each.name for each in answered}) != 1:
        raise CannotAudit("several operations return values")
    for (_, value), count in Counter((each.key, each.returned) for each in answered).items():
        if count > 1:
            yield Contradiction(f"{value} was returned {count} times")


def _counter_total(operations):
    """A counter that only grows includes the acknowledged increments, and no failed ones."""
    for counter in _required(_by_key(operations, {"increment", "read"}.__eq__), "counter"):
        added = [(each, _amount(each)) for each in counter if each.verb == "increment"]
        for read in (each for each in counter if each.verb == "read" and each.is_ok):
            least = sum(n for each, n in added if each.is_ok and each.completed < read.invoked)
            most = sum(
                n for each, n in added if not each.is_failed and each.invoked <= read.completed
            )
            if not least <= float(read.value or 0) <= most:
                yield Contradiction(f"{read} is not between {least} and {most}")


def _amount(increment):
    return next((each for each in increment.arguments if isinstance(each, int)), 1)


def _bank_total(operations):
    reads = [each.value for each in operations if each.value and each.verb == "read_all"]
    balances = [list(each.values()) if isinstance(each, dict) else each for each in reads]
    numeric = [each for each in balances if all(isinstance(n, int) for n in each)]
    totals = set(map(sum, _required(numeric, "read of all accounts")))
    if len(totals) > 1:
        yield Contradiction(f"the totals differ: {sorted(totals)[:5]}")


_PROPERTIES = {
    "linearizable": _linearizable,
    "read-your-writes": _read_your_writes,
    "set-total": _complete,
    "at-least-once": _complete,
    "exactly-once": _exactly_once,
    "queue-total": _exactly_once,
    "unique-ids": _unique_ids,
    "counter-total": _counter_total,
    "bank-total": _bank_total,
}
