"""Interpreter settings that shorten the start and the exit of planc's own processes.

A command or a test session imports several hundred modules before it does any work. Only entry
points apply these settings, so a program that imports planc as a library is not affected.
"""

import atexit
import gc

ONCE_OPTION = "--once"
"""Makes a fork server become the session of its first request."""
_LOADING = (400_000, 10, 100)
"""The collector's thresholds during imports, which create many objects and little garbage."""
_RUNNING = (700, 10, 100)
"""Short pauses as by default, but rarer full collections, which scan all imported modules."""


def session_variables(hash_seed: int = 0) -> dict[str, str]:
    """Return the environment variables with which the interpreter of a session starts."""
    return {"PYTHONHASHSEED": str(hash_seed), "PYTHONUNBUFFERED": "1"}


def postpone_collections() -> None:
    """Collect garbage rarely until `resume_collections`, and skip the collections at exit."""
    gc.set_threshold(*_LOADING)
    atexit.register(gc.freeze)


def resume_collections() -> None:
    """Collect often and briefly again, because a long pause would delay a workload's requests."""
    if gc.get_threshold() == _LOADING:
        gc.freeze()
        gc.set_threshold(*_RUNNING)


class CollectionsPaused:
    """Context manager that disables the garbage collector, such as while a history is loaded.

    Each collection would traverse the many objects that such a block creates, and free none.
    """

    def __enter__(self) -> None:
        self._was_enabled = gc.isenabled()
        gc.disable()

    def __exit__(self, *_: object) -> None:
        if self._was_enabled:
            gc.enable()
