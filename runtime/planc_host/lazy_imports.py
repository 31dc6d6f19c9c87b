"""Control over when a module's `lazy import` statements load their modules.

Python loads one at the first use of its name. That is too late for a process that can no longer see
planc's files, and too early if a tool only looks at every name of a module.
"""

import sys
from contextlib import suppress
from types import LazyImportType

from planc_host import OWN_PACKAGES


def load_lazy_imports() -> None:
    """Load all that planc's loaded modules import lazily, and what those import in turn.

    Afterwards no function of them needs a file to find one of its names.
    """
    done: set[str] = set()
    while pending := {name for name in list(sys.modules) if _is_own(name)} - done:
        for name in sorted(pending):
            module = sys.modules[name]
            for key in vars(module).keys() - loaded_names(vars(module)):
                # The first use of a missing optional package still reports it.
                with suppress(ImportError):
                    getattr(module, key)
        done |= pending


def loaded_names(namespace: dict[str, object]) -> list[str]:
    """List the globals of a module without the lazy imports that are still unused.

    pytest reads each name in the `dir` of a plug-in, so a plug-in makes this its `__dir__`.
    """
    return [key for key, value in namespace.items() if not isinstance(value, LazyImportType)]


def _is_own(module: str) -> bool:
    return module.partition(".")[0] in OWN_PACKAGES
