"""The view in which the nodes of this very process work, as those of a simulation do."""

import os
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from planc_host.file_view import hindrances
lazy from planc_host.file_view import package_bytecode
lazy from planc_host.file_view.repairs import Repairs
lazy from planc_host.file_view.stale_views import stale_readers
lazy from planc_host.forked_call import in_parent

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_host.file_view.layout import Layout


class EnteredView(NamedTuple):
    layout: Layout
    store: int
    groups: list[int]

    def repairs(self) -> Repairs:
        return Repairs(self.layout, self.store, self.groups, lambda: [os.getpid()], hindrances.note)

    def stale_readers(self) -> list[str]:
        return in_parent(stale_readers, self._layer_folders(), [os.getpid()])

    def keep_bytecode(self) -> None:
        in_parent(package_bytecode.keep, self._layer_folders())

    def _layer_folders(self) -> dict[str, Path]:
        """Return them as the parent finds them, which also sees the real files."""
        store = Path(f"/proc/{os.getpid()}/fd/{self.store}")
        return {point: store / each for point, each in self.layout.layers.items()}


class Entered:
    view: EnteredView | None = None
