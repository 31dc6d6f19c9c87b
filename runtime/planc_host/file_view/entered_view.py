"""The view in which the nodes of this very process work, as those of a simulation do."""

import os
from pathlib import Path
from typing import NamedTuple

from planc_host.file_view import hindrances
lazy from planc_host.file_view.layout import Layout
lazy from planc_host.file_view.repairs import Repairs
lazy from planc_host.file_view.stale_views import stale_readers
lazy from planc_host.forked_call import in_parent


class EnteredView(NamedTuple):
    layout: Layout
    store: int
    """The parent of this process has it under the same number."""
    groups: list[int]

    def repairs(self) -> Repairs:
        return Repairs(self.layout, self.store, self.groups, lambda: [os.getpid()], hindrances.note)

    def stale_readers(self) -> list[str]:
        layers = self.layout.layers.items()
        folders = {point: Path(f"/proc/self/fd/{self.store}", each) for point, each in layers}
        return in_parent(stale_readers, folders, [os.getpid()])


class Entered:
    view: EnteredView | None = None
