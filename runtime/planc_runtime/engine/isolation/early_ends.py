"""The ways in which the process of a simulation ends without writing its results."""

from planc_runtime.errors import CannotRun


class NotIsolated(CannotRun):
    """The process could not begin, or has died."""


class BeginAgain(Exception):
    """The run has ended its process, because it needs other private files, which the next gets."""
