"""Importers for the history formats of Jepsen, Knossos, Elle, elle-cli and Porcupine."""

from planc_runtime.history.importers.event_pairing import Import, history_of
from planc_runtime.history.importers.format_detection import events_in, is_importable
from planc_runtime.history.importers.value_decoding import Undecided

__all__ = ["Import", "Undecided", "events_in", "history_of", "is_importable"]
