"""The copy of a sandboxed node's `setup once` that outlives its run, for `planc run --calls`.

A developer repeats such a replay while editing the service, so an edit alone keeps the copy. What
commands in a sandbox read is not observed. The replay therefore names the edited files, and no
other run uses the copy.
"""

from __future__ import annotations

import os
import re
import shlex
import shutil
import time
from contextlib import suppress
from dataclasses import replace
from functools import cached_property
from pathlib import Path, PurePosixPath

from planc_host.source_snapshot import ABSENT, SourceSnapshot
from planc_runtime.interfaces.setups import SharedSetup
from planc_runtime.optional.backends.local.setups import packed_tree
from planc_runtime.optional.backends.local.setups.store import Record, Store

_DAY = 86400
_LISTED = 3


class ReplayCopy:
    """Nothing here raises an error, because the commands can always run instead."""

    def __init__(self, setup: SharedSetup, key: str) -> None:
        self._setup, self._key = setup, key
        self._store = Store.of_user()
        # A file that is edited while the commands run must count as changed.
        self._sources = _sources(setup.steps[0].project, setup.modules)

    def keep(self, store: Store, key: str) -> None:
        """Keep the result that the store of this run has under `key`."""
        with suppress(OSError), store.reading(key) as found:
            if self._store is None or found is None:
                return
            record, pack = found
            with (
                self._store.drafting() as draft,
                open(pack, "rb", closefd=False) as source,
            ):
                with open(draft.pack, "wb", closefd=False) as target:
                    source.seek(0)
                    shutil.copyfileobj(source, target)
                draft.publish(self._key, replace(record, inputs=self._sources))

    def unpack(self, folder: Path) -> Record | None:
        """Put the kept result into `folder`, unless the commands must run again."""
        if self._store is None:
            return None
        with self._store.reading(self._key) as found:
            if found is None or not self._is_usable(found[0]):
                return None
            record, pack = found
            try:
                packed_tree.unpack(record.entries, pack, folder)
            except OSError:
                shutil.rmtree(folder, ignore_errors=True)
                return None
        if edited := self._changed_since(record):
            more = f" and {len(edited) - _LISTED} more" if len(edited) > _LISTED else ""
            self._setup.steps[0].remark(
                f"this replay copied the `setup` of an earlier run, although "
                f"{', '.join(edited[:_LISTED])}{more} changed since; if that affects the `setup`, "
                f"replay after `rm {shlex.quote(str(self._store.path_of(self._key)))}`"
            )
        return record

    def _is_usable(self, record: Record) -> bool:
        # Migration tools find a new migration by listing its folder.
        moved = (name for name in record.inputs.keys() ^ self._sources.keys() if "/" in name)
        changed = (PurePosixPath(name).name for name in self._changed_since(record))
        is_fresh = 0 <= time.time() - record.started < _DAY
        return (
            bool(record.entries) and is_fresh and not any(moved) and self._words.isdisjoint(changed)
        )

    def _changed_since(self, record: Record) -> list[str]:
        return sorted({name for name, _ in record.inputs.items() ^ self._sources.items()})

    @cached_property
    def _words(self) -> set[str]:
        """The names of the files that the commands may spell out, also in a shell's script."""
        return set(re.findall(r"[\w.+-]+", " ".join(self._setup.arguments)))


def _sources(project: Path, modules: Path) -> dict[str, str]:
    """Return an id of the content of each source file. The key covers what the plans say."""
    snapshot = SourceSnapshot.take(project, os.path.relpath(modules, project))
    files = (snapshot.committed or {}) | snapshot.edited | snapshot.untracked
    return {
        name: content
        for name, content in files.items()
        if content != ABSENT and not name.endswith(".plan")
    }
