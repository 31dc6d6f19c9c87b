"""The copy of a sandboxed node's `setup once` that outlives its run, for `planc run --calls`.

A developer repeats such a replay while editing the service, so an edit alone keeps the copy. The
commands run again after an edit of a file that only they have opened, as a migration is. A file
that the service opens too does not count, because a tool such as Django's `migrate` imports all of
the service's code. Such a file may still define a table, so the replay names the edited files, and
no other run uses the copy.
"""

import os
import re
import shlex
import shutil
import time
from collections.abc import Collection
from contextlib import suppress
from dataclasses import replace
from functools import cached_property
from pathlib import Path, PurePosixPath

from planc_host.source_snapshot import ABSENT, SourceSnapshot
from planc_runtime.backends.local.setups import packed_tree
from planc_runtime.backends.local.setups.store import Record, Store
from planc_runtime.interfaces.setups import SharedSetup
from planc_vocabulary.phrases import first_few

_DAY = 86400
_LISTED = 3


class ReplayCopy:
    """Nothing here raises an error, because the commands can always run instead."""

    def __init__(self, setup: SharedSetup, key: str) -> None:
        self._setup, self._key = setup, key
        self._store = Store.of_user()
        # A file that is edited while the commands run must count as changed.
        self._sources = sources_of(setup)

    def keep(self, store: Store, key: str, of_service: Collection[str]) -> None:
        """Keep the result that the store of this run has under `key`.

        `of_service` has the sources that were opened after the commands.
        """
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
                own = [name for name in record.sources if name not in of_service]
                draft.publish(self._key, replace(record, inputs=self._sources, sources=own))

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
            self._setup.steps[0].remark(
                f"this replay copied the `setup` of an earlier run, although "
                f"{first_few(edited, _LISTED)} changed since; if that changes the tables or "
                "other results of the `setup`, the verdict is about the old ones: "
                f"replay after `rm {shlex.quote(str(self._store.path_of(self._key)))}`"
            )
        return record

    def _is_usable(self, record: Record) -> bool:
        # Migration tools find a new migration by listing its folder.
        moved = (name for name in record.inputs.keys() ^ self._sources.keys() if "/" in name)
        has_other_input = any(
            name in record.sources or PurePosixPath(name).name in self._words
            for name in self._changed_since(record)
        )
        is_fresh = 0 <= time.time() - record.started < _DAY
        return bool(record.entries) and is_fresh and not any(moved) and not has_other_input

    def _changed_since(self, record: Record) -> list[str]:
        return sorted({name for name, _ in record.inputs.items() ^ self._sources.items()})

    @cached_property
    def _words(self) -> set[str]:
        """The names of the files that the commands may spell out, also in a shell's script."""
        return set(re.findall(r"[\w.+-]+", " ".join(self._setup.arguments)))


def sources_of(setup: SharedSetup) -> dict[str, str]:
    """Return an id of the content of each source file. The key covers what the plans say."""
    project = setup.steps[0].project
    snapshot = SourceSnapshot.take(project, os.path.relpath(setup.modules, project))
    files = (snapshot.committed or {}) | snapshot.edited | snapshot.untracked
    return {
        name: content
        for name, content in files.items()
        if content != ABSENT and not name.endswith(".plan")
    }
