"""Importers for the history formats of Jepsen, Knossos, Elle, elle-cli and Porcupine."""

from __future__ import annotations

from planc_runtime.history.foreign.events import Import, history_of
from planc_runtime.history.foreign.files import events_in, is_foreign
from planc_runtime.history.foreign.values import Undecided

__all__ = ["Import", "Undecided", "events_in", "history_of", "is_foreign"]
