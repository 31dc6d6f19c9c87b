"""Catalog of the backends: where their classes are, and which traits these declare."""

from __future__ import annotations

from functools import cache
from importlib.metadata import entry_points

from planc_host.optional_parts import BACKENDS, Entry
from planc_host.platform_support import unsupported_reason
from planc_runtime.interfaces.backend import Traits

GROUP = "planc.backends"
BUILT_IN = {"sim": Entry("planc_runtime.backends.sim.backend:SimBackend"), **BACKENDS}
"""These are listed here because scanning the entry points takes longer than loading a backend."""


@cache
def traits_of(name: str) -> Traits:
    """Return the traits that a backend declares, or the defaults.

    They are not inherited, because a plug-in that extends a backend may lack what that one has.
    """
    if unsupported_reason(name):
        return Traits()
    if name in BUILT_IN:
        traits = vars(BUILT_IN[name].load()).get("traits")
    else:
        try:
            traits = vars(entry_points(group=GROUP)[name].load()).get("traits")
        except Exception:
            return Traits()  # `find_backend` reports a plug-in that is missing or broken.
    return traits if isinstance(traits, Traits) else Traits()
