"""The claims of commands on their outputs, and the record of what those held afterwards.

A command claims its outputs before it replaces anything, and the claim fails if they hold a file
that planc has not listed. The record has a fingerprint of each listed file, so that the next claim
also fails for a file that has been edited since.
"""

import json
import os
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import NotRequired, TypedDict

from planc_host.git_exclusion import exclude_names
from planc_host.system_calls import locks
from planc_host.written_files import listing
from planc_host.written_files.listing import LIST, LOCK, files_at, listed_below
from planc_host.written_files.signatures import (
    Output,
    fingerprint,
    was_added_to_scenario,
    was_written_elsewhere,
)

RECORD = ".planc-files.json"
_WORKING_FILES = (".planc-*", LOCK, ".run-*", ".request.json", ".data", "trends.sqlite*")
"""What git must ignore besides the outputs. The trends are extended, and never replaced."""


class ForeignFileError(Exception):
    def __init__(self, path: Path, *, is_changed: bool) -> None:
        super().__init__(path)
        self.path = path
        self.reason = "it has changed since planc wrote it" if is_changed else "it is not planc's"


class _Entry(TypedDict):
    names: list[str]
    files: dict[str, str] | None
    """The fingerprint of each file, or None while the output is claimed."""
    ends_with_lock: bool
    foreign: NotRequired[list[str]]
    """The files that were added during the claim. No signature can vouch for them."""


def claim(folder: Path, outputs: Sequence[Output], *, ends_with_lock: bool = False) -> None:
    """Announce that these outputs will be replaced. Raises ForeignFileError and OSError.

    The claim lasts until `record` names them, or else until the directory's lock is released.
    """
    if not (folder / RECORD).exists():
        # A command that is refused leaves nothing in a folder of the user's.
        try:
            _own_files(folder, outputs, {})
        except ForeignFileError:
            if not (folder / RECORD).exists():  # Otherwise another run has just begun.
                raise
    folder.mkdir(parents=True, exist_ok=True)
    with _entries(folder) as entries:
        own = _own_files(folder, outputs, entries)
        if not (folder / LIST).exists():
            listing.restart(folder, ())
            _end_unlisted_claims(entries)
        is_listed = listed_below(folder)
        listing.announce_all(folder, (each for each in own if not is_listed(each)))
        for each in outputs:
            entry = _Entry(names=list(each.names), files=None, ends_with_lock=ends_with_lock)
            entries[each.names[0]] = entry
        exclude_names(folder, (n for e in entries.values() for n in e["names"]), _WORKING_FILES)


def is_own(folder: Path, output: Output) -> bool:
    """Return whether planc wrote all that an output holds. Raises OSError."""
    try:
        with _entries(folder) as entries:
            _own_files(folder, [output], entries)
    except ForeignFileError:
        return False
    return True


def record(folder: Path, outputs: Sequence[Output] | None = None) -> None:
    """End the claims of these outputs, or else those that end with the lock.

    If that fails they stay claimed, which the next command accepts.
    """
    if not (os.path.exists(folder / RECORD) and os.path.exists(folder / LIST)):
        return
    keys = {each.names[0] for each in outputs or ()}
    with suppress(OSError), _entries(folder) as entries:
        ending = [
            entry
            for key, entry in entries.items()
            if key in keys or (outputs is None and entry["ends_with_lock"])
        ]
        found = [list(files_at(folder, each["names"])) for each in ending]
        is_listed = listed_below(folder)
        for entry, names in zip(ending, found, strict=True):
            entry["files"] = {
                e: fingerprint(os.path.join(folder, e)) for e in names if is_listed(e)
            }
            entry["foreign"] = [each for each in names if not is_listed(each)]
            entry["ends_with_lock"] = False
        if ending and all(each["files"] is not None for each in entries.values()):
            listing.restart(folder, (n for each in entries.values() for n in each["files"] or ()))


@contextmanager
def _entries(folder: Path) -> Iterator[dict[str, _Entry]]:
    """Lock the record, and store its entries after the block.

    It is written in place, because it is its own lock. A damaged one leaves only the list.
    """
    with open(locks.open_lock_file(folder / RECORD), "r+b") as file:
        with suppress(OSError):  # Some file systems have no locks.
            locks.lock(file.fileno())
        try:
            entries = json.load(file)
        except ValueError:
            entries = {}
        yield entries
        file.seek(0)
        file.write(json.dumps(entries).encode())
        file.truncate()


def _end_unlisted_claims(entries: dict[str, _Entry]) -> None:
    """Leave the outputs of a killed run that kept no list to their signatures."""
    for key in [key for key, each in entries.items() if each["files"] is None]:
        del entries[key]


def _own_files(folder: Path, outputs: Sequence[Output], entries: Mapping[str, _Entry]) -> list[str]:
    """Return the files that the outputs hold. Raises ForeignFileError and OSError."""
    found = [list(files_at(folder, each.names)) for each in outputs]
    # Another run may be writing here. The list is read last, so it has all that was seen.
    has_list = (folder / LIST).exists()
    is_listed = listed_below(folder) if has_list else lambda _: False
    recorded = {name: mark for e in entries.values() for name, mark in (e["files"] or {}).items()}
    added = {name for each in entries.values() for name in each.get("foreign", ())}
    claimed = [*each["names"] for each in entries.values() if each["files"] is None]
    claimed_paths = tuple(f"{each}/" for each in claimed if has_list)
    for output, names in zip(outputs, found, strict=True):
        unproven = []
        for name in names:
            is_claimed = f"{name}/".startswith(claimed_paths)
            if is_claimed or name not in recorded:
                if is_listed(name):
                    continue
                if is_claimed or name in added or was_added_to_scenario(folder, name):
                    raise ForeignFileError(folder / name, is_changed=False)
            elif recorded[name] == fingerprint(os.path.join(folder, name)):
                continue
            unproven.append(name)
        if unproven and not was_written_elsewhere(folder, output, set(recorded.values())):
            raise ForeignFileError(folder / unproven[0], is_changed=unproven[0] in recorded)
    return [*names for names in found]
