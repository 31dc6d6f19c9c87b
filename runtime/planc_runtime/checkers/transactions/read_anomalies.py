"""Detection of read anomalies: garbage reads, aborted reads, future reads and incompatible orders.

A value written by an aborted transaction is not a version. It is removed from the reads, so that
the rest can be checked independently. Under read uncommitted, all uncommitted values are removed.
"""

from collections.abc import Collection, Hashable, Iterator, Sequence
from typing import Any

from planc_runtime.checkers.operation_formatting import value_text
from planc_runtime.checkers.transactions.transaction_parser import Transaction
from planc_runtime.checkers.transactions.version_inference import Anomaly, Key
from planc_vocabulary.common_prefix import common_prefix_length


def remove_aborted_writes(
    txns: Sequence[Transaction], keys: Sequence[Key], *, uncommitted: bool
) -> Iterator[Anomaly]:
    """Remove aborted writes from all reads, and yield a G1a anomaly for each such read."""
    excluded = [
        number
        for number, txn in enumerate(txns)
        if txn.aborted or (uncommitted and not txn.committed)
    ]
    if not excluded:
        return
    keys_by_name = {key.name: key for key in keys}
    removed_values: dict[Hashable, set[Hashable]] = {}
    for number in excluded:
        for step in txns[number].steps:
            writers = keys_by_name[step.key].twice.get(step.value, ())
            if all(txns[writer].aborted or uncommitted for writer in writers) and step.f != "r":
                removed_values.setdefault(step.key, set()).add(step.value)
    for name, values in removed_values.items():
        yield from _without(keys_by_name[name], values, {*excluded})


def _without(
    key: Key, removed_values: Collection[Hashable], excluded: Collection[int]
) -> Iterator[Anomaly]:
    if not any(value in removed_values for _, seen in key.covering_reads() for value in seen):
        return
    remaining: list[tuple[int, Any]] = []
    for number, found in key.reads:
        seen = key.listed(found)
        dirty = next((value for value in seen if value in removed_values), None)
        if dirty is None or len({*seen}) < len(seen):
            remaining.append((number, found))
            continue
        sentence = f"{format_version(key, dirty)} was read, but its writer aborted"
        yield Anomaly("G1a", sentence, (key.writers[dirty], number))
        if key.is_list:
            rest = [value for value in seen if value not in removed_values]
            while rest and key.writers.get(rest[-1]) == number:
                rest.pop()
            remaining.append((number, rest))
    key.reads = remaining
    if key.is_list:
        key.line_up()


def future_reads(txns: Sequence[Transaction], keys: Sequence[Key]) -> Iterator[Anomaly]:
    """Yield reads of a value that the same transaction wrote later, at any position in a list."""
    keys_by_name = {key.name: key for key in keys}
    for number, txn in enumerate(txns):
        seen: dict[Hashable, set[Hashable]] = {}
        for step in txn.steps:
            key = keys_by_name[step.key]
            if step.f == "r":
                seen.setdefault(step.key, set()).update(key.listed(step.value))
            elif step.value in seen.get(step.key, ()) and key.sole_writer(step.value) == number:
                version = format_version(key, step.value)
                sentence = f"{version} was read before the same transaction wrote it"
                yield Anomaly("future-read", sentence, [number])


def corrupt_reads(key: Key) -> Iterator[Anomaly]:
    """Yield a key's garbage reads, duplicate elements and incompatible orders."""
    name = value_text(key.name)
    for number, seen in key.strays:
        sentence = f"two reads of {name} disagree: {_difference(seen, key.chain)}"
        yield Anomaly("incompatible-order", sentence, (number, key.owner))
    for number, seen in key.covering_reads():
        if key.is_list and len(set(seen)) < len(seen):
            yield Anomaly("duplicate-elements", f"{name} holds an element twice", (number,))
        for value in seen:
            if value not in key.writers:
                sentence = f"{format_version(key, value)} was read, but no transaction wrote it"
                yield Anomaly("garbage-read", sentence, (number,))
    if key.overwritten:
        yield from _out_of_order_appends(key)


def _out_of_order_appends(key: Key) -> Iterator[Anomaly]:
    """Yield list elements that appear without their transaction's earlier append before them."""
    place = {value: position for position, value in enumerate(key.chain)}
    name = value_text(key.name)
    if key.is_list:
        for before, after in key.overwritten.items():
            writer = key.sole_writer(after)
            known = writer >= 0 and key.sole_writer(before) == writer
            if known and after in place and place.get(before, len(place)) > place[after]:
                shown = f"{name} contains {value_text(after)}, but it is not preceded by"
                sentence = (
                    f"{shown} {value_text(before)}, which the same transaction appended first"
                )
                yield Anomaly("incompatible-order", sentence, (writer, key.owner))


def format_version(key: Key, value: Hashable) -> str:
    return f"{value_text(key.name)} = {key.text(value)}"


def _difference(one: Sequence[Hashable], other: Sequence[Hashable]) -> str:
    """Describe the first position at which two lists differ."""
    place = common_prefix_length(one, other) + 1
    first, second = value_text(one[place - 1]), value_text(other[place - 1])
    return f"element {place} is {first} in one and {second} in the other"
