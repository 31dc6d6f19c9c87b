"""The unsynced changes of a disk, from which a power cut selects and names what it rolls back.

Every backend describes its disk in these terms, so that a power cut means the same on all of them.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Hashable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from planc_runtime.interfaces.fault_evidence import Evidence, InjectionStatus
from planc_vocabulary.rolled_back import FileChange, RolledBack, describe_changes, matches


class Name(NamedTuple):
    """A directory entry whose target is not durable. A target of None does not exist."""

    entry: Hashable
    path: str
    durable: Hashable | None
    now: Hashable | None


@dataclass(frozen=True, slots=True)
class Unsynced:
    names: Sequence[Name]
    written: Mapping[Hashable, str]
    """The path of each file whose contents differ from the durable ones."""

    @property
    def entries(self) -> set[Hashable]:
        return {name.entry for name in self.names}

    @property
    def targets(self) -> set[Hashable]:
        """The files and directories that a change concerns."""
        return {*self.written, *(target for name in self.names for target in _targets(name))}

    def limited_to(self, pattern: str, mount: str = "") -> Unsynced:
        """Return the changes of the paths that match, either as they are or below `mount`.

        A rename is atomic, so names that share a file are selected together. Half of a rename would
        lose a file that no real power cut loses.
        """

        def wanted(path: str) -> bool:
            return matches(path, pattern) or (bool(mount) and matches(f"{mount}/{path}", pattern))

        names_of = defaultdict(list)
        for name in self.names:
            for target in _targets(name):
                names_of[target].append(name)
        selected: set[Name] = set()
        waiting = [name for name in self.names if wanted(name.path)]
        while waiting:
            selected.add(name := waiting.pop())
            waiting += [other for target in _targets(name) for other in names_of.pop(target, ())]
        moved = {target for name in selected for target in _targets(name)}
        return Unsynced(
            [name for name in self.names if name in selected],
            {file: path for file, path in self.written.items() if file in moved or wanted(path)},
        )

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
        written = set(self.written.values()) - created
        found += [RolledBack(prefix + path, FileChange.WRITTEN) for path in written]
        return sorted(found, key=lambda each: (each.path, each.change))


def _targets(name: Name) -> list[Hashable]:
    return [target for target in (name.durable, name.now) if target is not None]


def with_changes(
    evidence: Evidence, node: str, changes: Sequence[RolledBack], *, matched: bool
) -> Evidence:
    """Add what a power cut rolled back to its evidence.

    `matched` is False if its pattern matches no file. A misspelled pattern must not yield a pass.
    """
    if not matched:
        proof = f"no file of {node} matches the pattern, so nothing could be lost"
        return replace(evidence, hold=InjectionStatus.INDETERMINATE, proof=proof)
    listed = f"; it rolled back {describe_changes(changes)}" if changes else ""
    rolled_back = tuple(replace(each, node=node) for each in changes)
    return replace(evidence, proof=evidence.proof + listed, rolled_back=rolled_back)
