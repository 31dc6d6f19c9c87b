"""The rules by which an observed run of a `setup` command becomes a result for other runs."""

import os
import time
from collections.abc import Iterable
from dataclasses import replace
from pathlib import PurePath

from planc_runtime.backends.local.setups import inputs, packed_tree
from planc_runtime.backends.local.setups.configuration import Configuration
from planc_runtime.backends.local.setups.store import MAX_BYTES, Record
from planc_runtime.linux.syscalls.access_observer import Report

MAX_RESULT = MAX_BYTES // 2
"""A larger result is not kept, because it would push most others out of the cache."""
SHORTEST = 0.3
"""The seconds below which a copy gains nothing."""
TICK = 1.0
"""The seconds between two runs after which a time in their results differs."""
_HOUR, _DAY = 3600, 86400
"""The lifetimes of a result of `setup` and of `setup once`, which may depend on the clock."""
VARIES = (
    "leaves other bytes each time, such as a time or id; write `setup once` if that does no harm"
)
"""The one objection that a plan can overrule."""


def is_current(record: Record, config: Configuration, now: float) -> bool:
    """Return whether a record describes what the command would do now."""
    if config.is_asked_for and record.entries:
        is_fresh = 0 <= now - record.started < _DAY
    else:
        # Two runs with equal results may both have written today's date.
        is_fresh = 0 <= now - record.started < _HOUR and _dates(now) == _dates(record.started)
    return (
        is_fresh
        and record.context.items() <= config.context.items()
        and all(inputs.of_file(path) == then for path, then in record.inputs.items())
        and all(inputs.of_listing(path) == then for path, then in record.listings.items())
        and not _changed_by_nodes(record.inputs, record.listings, config)
    )


def _changed_by_nodes(files: Iterable[str], listings: Iterable[str], config: Configuration) -> bool:
    """The fingerprints describe the real files, which are not what a command finds after that."""
    root = str(config.root).rstrip("/")
    return any(inputs.differs_in_view(path, root) for path in files) or any(
        inputs.differs_in_view(path, root, is_listed=True) for path in listings
    )


def _dates(moment: float) -> tuple[object, ...]:
    return time.gmtime(moment)[:3], time.localtime(moment)[:3]


def record_of(report: Report, config: Configuration, started: float, ended: float) -> Record | None:
    """Return what a run has read and affected, or None if an input changed while it ran."""
    # Programs look up each folder on the way to their directory.
    above = {str(each) for path in (config.data, config.data.resolve()) for each in path.parents}
    above.update(config.places.values())
    read = {
        path: was for path, was in report["read"].items() if os.path.normpath(path) not in above
    }
    found = {path: inputs.of_file(path) for path in (*read, *report["created"])}
    listings = {path: inputs.of_listing(path) for path in set(report["listed"])}
    objection = report["objection"] or _unstable_input([*read, *listings], config)
    if not objection and (
        any(was != os.path.exists(path) for path, was in read.items())
        or _has_changed(read, listings, started)
        or _changed_by_nodes(read, listings, config)
    ):
        return None
    if objection:
        # What it writes, and what belongs to this run, must not make the next run observe it again.
        found = {
            path: found[path]
            for path in read
            if not inputs.has_changed(path, started) and not _is_in_any(path, config.run_values)
        }
        listings = {}
    temporary = _spellings(config.places["temporary"]) if "temporary" in config.places else ()
    used = [
        *(path for path, was in read.items() if was or path not in report["created"]),
        *listings,
        # What it has tried to remove from this project may exist in another.
        *(path for path in report["created"] if not _is_in_any(path, temporary)),
    ]
    context = {
        name: place
        for name, place in config.places.items()
        if any(_is_in_any(path, _spellings(place)) for path in used)
    }
    if "/etc/hosts" in read:
        context["hosts"] = config.context["hosts"]
    context = {} if objection else context
    return Record(started, ended, found, listings, context, config.seed, objection=objection)


def is_distorted(report: Report, status: int) -> bool:
    """Return whether the command may have ended otherwise without the observer."""
    return report["was_interrupted"] or (status != 0 and report["was_refused"])


def had_same_inputs(earlier: Record, record: Record) -> bool:
    """Return whether an earlier run, which may have been unobserved, found the same files."""
    return not _has_changed(record.inputs, record.listings, earlier.started)


def _has_changed(files: Iterable[str], listings: Iterable[str], since: float) -> bool:
    return any(inputs.has_changed(path, since) for path in files) or any(
        inputs.has_changed(path, since, is_listed=True) for path in listings
    )


def _spellings(folder: str) -> tuple[str, ...]:
    return folder, os.path.realpath(folder)


def _unstable_input(read: Iterable[str], config: Configuration) -> str:
    for path in read:
        if _is_in_any(path, config.run_values) or inputs.is_stream(path):
            return f"reads {path}, which differs from run to run"
    return ""


def _is_in_any(path: str, folders: Iterable[str]) -> bool:
    return any(map(PurePath(os.path.normpath(path)).is_relative_to, folders))


def with_result(
    record: Record, earlier: Record | None, config: Configuration, before: str, pack: int
) -> Record:
    """Add the node's directory to a record without an objection, or else object. Raises OSError.

    `earlier` is the current record of another run, and `before` the digest before the command.
    """
    is_asked_for = config.is_asked_for
    if record.ended - record.started < SHORTEST and not is_asked_for:
        return replace(
            record, objection=f"takes less than {SHORTEST:g} s, so planc looks no further"
        )
    may_keep = is_asked_for or earlier is not None
    texts = [*config.run_values, *config.places.values()]
    try:
        tree = packed_tree.scan(config.data, MAX_RESULT, texts, pack if may_keep else None)
    except packed_tree.NotCopyable as reason:
        return replace(record, objection=str(reason))
    if tree.digest == before:
        return replace(record, objection="changes no file of its node, like a check or a migration")
    for text, description in config.run_values.items():
        if text in tree.mentions:
            return replace(record, objection=f"writes {description} into its result")
    mentioned = {name: path for name, path in config.places.items() if path in tree.mentions}
    record = replace(record, digest=tree.digest, context=record.context | mentioned)
    if is_asked_for:
        return replace(record, entries=tree.entries)
    if earlier is None:
        return record
    if earlier.digest != tree.digest:
        return replace(record, objection=VARIES)
    is_later = record.started >= max(earlier.ended, earlier.started + TICK)
    is_independent = is_later and (record.seed is None or record.seed != earlier.seed)
    is_independent = is_independent and record.ended >= earlier.ended + TICK
    return replace(record, entries=tree.entries) if is_independent else earlier
