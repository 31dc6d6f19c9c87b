"""Interpreter settings that shorten the start and the exit of planc's own processes.

A command or a test session imports several hundred modules before it does any work. Only entry
points apply these settings, so a program that imports planc as a library is not affected.
"""

from __future__ import annotations

import atexit
import gc

from planc_host import OWN_PACKAGES

# Every command imports this module, and `typing` would cost it milliseconds.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

ONCE_OPTION = "--once"
"""Makes a fork server become the session of its first request."""
_LOADING = (200_000, 10, 100)
"""The collector's thresholds during imports, which create many objects and little garbage."""
_RUNNING = (700, 10, 100)
"""Short pauses as by default, but rarer full collections, which scan all imported modules."""
_OWN_PACKAGES = tuple(f"{each}." for each in OWN_PACKAGES)
_DEFERRED = frozenset({*OWN_PACKAGES, "_pytest", "annotated_types", "h11", "pydantic", "rich"})
"""The packages with dataclasses that every run imports."""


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


def defer_dataclass_methods() -> None:
    """Compile each generated method of the dataclasses in `_DEFERRED` when it is first used.

    Before Python 3.13, `dataclass` compiles up to six methods per class one by one, which is a
    fifth of planc's start-up, and a process calls few of them. Other classes are not affected.
    """
    import dataclasses

    create, process = vars(dataclasses).get("_create_fn"), vars(dataclasses).get("_process_class")
    if create is None or process is None or create.__module__ == __name__:
        return

    def process_named(kind: type, *arguments: Any) -> Any:
        if kind.__doc__ is None and kind.__module__.startswith(_OWN_PACKAGES):
            # The default docstring is the signature of `__init__`, which would compile it.
            kind.__doc__ = kind.__name__
        return process(kind, *arguments)

    def create_later(name: str, *arguments: Any, **options: Any) -> Any:
        module = (options.get("globals") or {}).get("__name__", "")
        if module.partition(".")[0] not in _DEFERRED:
            return create(name, *arguments, **options)
        return _DeferredMethod(name, lambda: create(name, *arguments, **options))

    vars(dataclasses).update(_create_fn=create_later, _process_class=process_named)


class _DeferredMethod:
    """Descriptor that compiles a method on first access, and then replaces itself with it."""

    def __init__(self, name: str, create: Callable[[], Any]) -> None:
        self.__name__ = name
        self._create = create
        self._function: Any = None

    def __get__(self, instance: object, owner: type) -> Any:
        function = self._compiled()
        # `slots=True` copies the descriptor to a new class, so its class is not known in advance.
        for kind in owner.__mro__:
            if vars(kind).get(self.__name__) is self:
                function.__qualname__ = f"{kind.__qualname__}.{self.__name__}"
                setattr(kind, self.__name__, function)
        return function.__get__(instance, owner)

    def __call__(self, *arguments: Any, **keywords: Any) -> Any:
        """Call the method directly, as the recursion guard around `__repr__` does."""
        return self._compiled()(*arguments, **keywords)

    def _compiled(self) -> Any:
        if self._function is None:
            self._function = self._create()
        return self._function
