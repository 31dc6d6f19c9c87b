"""The unsynced changes of a disk, from which a power cut selects and names what it rolls back.

Every backend describes its disk in these terms, so that a power cut means the same on all of them.
"""

import os
from collections import defaultdict
from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from random import Random
from typing import Any, NamedTuple

from planc_runtime.backend_support.fault_effect_reports import power_cut_effect
from planc_runtime.backend_support.torn_writes import SECTOR, DirtyFile, Tear, tear
from planc_runtime.interfaces.fault_evidence import Evidence, InjectionStatus
from planc_vocabulary.disk_outcomes import ChosenOutcome, DiskOutcome
from planc_vocabulary.rolled_back import FileChange, RolledBack, describe_changes, matches
lazy from planc_runtime.backend_support.installed_code import describe_spared

_NOT_SPLIT = f"no file had unsynced data in more than one sector of {SECTOR} bytes"
_NOT_GROWN = "no file had grown since its last sync"
_SHORTFALLS = {
    DiskOutcome.TORN_WRITE: f"the power cut tore no write, because {_NOT_SPLIT}",
    DiskOutcome.NO_DATA: "the power cut lost no data, because no file had unsynced data",
    DiskOutcome.ZEROS: f"the power cut left no zeros, because {_NOT_GROWN}",
    DiskOutcome.ZEROED_TAIL: f"the power cut left no zeroed tail, because {_NOT_GROWN}",
    DiskOutcome.REORDERED_WRITES: f"the power cut reordered no writes, because {_NOT_SPLIT}",
    DiskOutcome.NO_NAMES: "the power cut lost no names, because no name was unsynced",
    DiskOutcome.RANDOM: "the random state of the power cut lost no unsynced change",
}


class Name(NamedTuple):
    """A directory entry whose target is not durable. A target of None does not exist."""

    entry: Hashable
    path: str
    durable: Hashable | None
    now: Hashable | None
    successor: Hashable | None
    """The file that was renamed over the durable target, wherever that was by then."""
    is_folder: bool
    """Whether one of the targets is a directory."""


@dataclass(frozen=True, slots=True)
class Unsynced:
    names: Sequence[Name]
    written: Mapping[Hashable, DirtyFile]
    torn: Mapping[Hashable, Tear] = field(default_factory=dict)
    """The files that lose only a part of their writes. They are not in `written`."""
    outcome: str = ""
    spared: Sequence[str] = ()
    """The paths of installed code, whose changes are kept."""

    def missed(self, chosen: ChosenOutcome | None) -> DiskOutcome | None:
        """Return the outcome if these losses lack the damage that it is named for."""
        return None if chosen is None or self._shows(chosen.outcome) else chosen.outcome

    def _shows(self, outcome: DiskOutcome) -> bool:
        tears = self.torn.values()
        match outcome:
            case DiskOutcome.TORN_WRITE | DiskOutcome.REORDERED_WRITES:
                return any(each.is_split for each in tears)
            case DiskOutcome.ZEROS | DiskOutcome.ZEROED_TAIL:
                # The durable bytes of a preallocated file are zeros, too.
                return any(each.has_zeros or each.is_split for each in tears)
        return bool(self.names or self.written or tears)

    @property
    def targets(self) -> set[Hashable]:
        """The files and directories that a change concerns."""
        return {*self.written, *(target for name in self.names for target in _targets(name))}

    def limited_to(self, pattern: str, mount: str = "") -> Unsynced:
        """Return the changes of the paths that match."""
        wanted = partial(is_selected, pattern=pattern, mount=mount)
        groups = (group for group in self._groups() if any(wanted(name.path) for name in group))
        selected = {name for group in groups for name in group}
        moved = {target for name in selected for target in _targets(name)}
        return Unsynced(
            [name for name in self.names if name in selected],
            {key: file for key, file in self.written.items() if key in moved or wanted(file.path)},
        )

    def without(self, is_code: Callable[[str], bool]) -> Unsynced:
        """Return the changes of data. The names of a rename are judged by where it has led."""
        kept: set[Name] = set()
        for group in self._groups():
            existing = [name for name in group if name.now is not None]
            if all(is_code(name.path) for name in existing or group):
                kept |= group
        names = [name for name in self.names if name not in kept]
        at_risk = {target for name in names for target in _targets(name)}
        written = {k: e for k, e in self.written.items() if k in at_risk or not is_code(e.path)}
        spared = {file.path for key, file in self.written.items() if key not in written}
        return Unsynced(names, written, spared=sorted(spared | {name.path for name in kept}))

    def partly(self, chosen: ChosenOutcome) -> Unsynced:
        """Return the changes that a partial outcome loses."""
        tears = {key: tear(file, chosen) for key, file in self.written.items()}
        return Unsynced(
            self._lost_names(chosen),
            {key: self.written[key] for key, each in tears.items() if each is None},
            {key: each for key, each in tears.items() if each is not None and each.lost_bytes},
            str(chosen),
            self.spared,
        )

    def _lost_names(self, chosen: ChosenOutcome) -> Sequence[Name]:
        if chosen.outcome is not DiskOutcome.RANDOM:
            return self.names if chosen.outcome is DiskOutcome.NO_NAMES else ()

        def is_lost(group: set[Name]) -> bool:
            first = min(name.path for name in group)
            return Random(os.fsencode(f"{chosen.number}/names/{first}")).random() < 0.5

        # A directory cannot be removed before the renames that have emptied it.
        has_folder = any(name.is_folder for name in self.names)
        groups = [set(self.names)] if has_folder else self._groups()
        lost = {name for group in groups if is_lost(group) for name in group}
        return [name for name in self.names if name in lost]

    def _groups(self) -> Iterator[set[Name]]:
        """Yield the sets of names that share files, and so are lost or kept together.

        A rename is atomic. Half of one would lose a file that no real power cut loses.
        """
        names_of = defaultdict(list)
        for name in self.names:
            for target in _targets(name):
                names_of[target].append(name)
        while names_of:
            group, waiting = set(), names_of.popitem()[1]
            while waiting:
                group.add(name := waiting.pop())
                waiting += [*names_of.pop(target, ()) for target in _targets(name)]
            yield group

    def entries_to_restore(self, pending: Mapping[Any, tuple[Hashable, Hashable]]) -> set[Hashable]:
        """Select from all entries, each with its directory and its durable target.

        The entries of a removed directory return only if the directory does.
        """
        found = {name.entry for name in self.names}
        returning: set[Hashable] = {name.durable for name in self.names}
        while inside := {e for e, (folder, _) in pending.items() if folder in returning} - found:
            found |= inside
            returning = {pending[each][1] for each in inside}
        return found

    def changes(self, mount: str = "") -> list[RolledBack]:
        """Return the changes, sorted by path. `mount` is the prefix of the paths of a volume."""
        prefix = f"{mount}/" if mount else ""
        sources = {name.durable: name.path for name in self.names if name.durable is not None}
        present = {name.now for name in self.names}
        found, created = [], set()
        for name in self.names:
            path = prefix + name.path
            if name.now in sources:
                found.append(RolledBack(path, FileChange.RENAMED, prefix + sources[name.now]))
            elif name.now is not None:
                replaces = name.durable is not None and name.durable not in present
                found.append(
                    RolledBack(path, FileChange.REPLACED if replaces else FileChange.CREATED)
                )
                created.add(name.path)
            elif name.durable not in present:
                found.append(RolledBack(path, FileChange.REMOVED))
        files = {e.path: e for e in (*self.written.values(), *(t.file for t in self.torn.values()))}
        remainders = {each.file.path: str(each) for each in self.torn.values()}
        found += [
            RolledBack(prefix + path, FileChange.WRITTEN, remainder=remainders.get(path, ""))
            for path in files.keys() - created
        ]
        return [
            _with_extent(replace(each, outcome=self.outcome), files.get(each.path[len(prefix) :]))
            for each in sorted(found, key=lambda each: (each.path, each.change))
        ]


def is_selected(path: str, pattern: str, mount: str = "") -> bool:
    """Return whether a path matches, either as it is or below `mount`."""
    return matches(path, pattern) or (bool(mount) and matches(f"{mount}/{path}", pattern))


def _with_extent(change: RolledBack, file: DirtyFile | None) -> RolledBack:
    if file is None:
        return change
    grew, truncated = file.size > file.floor, file.floor < file.durable_size
    return replace(change, sectors=len(file.sectors), grew=grew, truncated=truncated)


def _targets(name: Name) -> list[Hashable]:
    return [target for target in (name.durable, name.now, name.successor) if target is not None]


class Loss(NamedTuple):
    """The result of a power cut."""

    files: int
    bytes: int
    """The number of bytes that were written and not synced."""
    names: int
    seen: int
    """The number of changes and syncs that were observed since the host started."""
    unseen: Sequence[str] = ()
    """Untracked writes, which make the result uncertain."""
    changes: Sequence[RolledBack] = ()
    matched: bool = True
    """False if the power cut was limited to a pattern that matches no file."""
    spared: Sequence[str] = ()
    missed: DiskOutcome | None = None
    """The partial outcome, if the unsynced changes could not show it."""


def with_changes(evidence: Evidence, node: str, loss: Loss) -> Evidence:
    """Add what a power cut rolled back, spared and could not do to its evidence."""
    shortfall = _SHORTFALLS[loss.missed] if loss.missed else ""
    evidence = replace(evidence, effect=power_cut_effect(node, loss.seen, shortfall))
    if not loss.matched:
        # A misspelled pattern must not yield a pass.
        proof = f"no file of {node} matches the pattern, so nothing could be lost"
        return replace(evidence, hold=InjectionStatus.INDETERMINATE, proof=proof)
    listed = f"; it rolled back {describe_changes(loss.changes)}" if loss.changes else ""
    rolled_back = tuple(replace(each, node=node) for each in loss.changes)
    spared = describe_spared(loss.spared)
    return replace(evidence, proof=evidence.proof + listed, rolled_back=rolled_back, spared=spared)
