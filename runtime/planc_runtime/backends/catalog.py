"""Catalog of the backends: where their classes are, and which traits these declare."""

from __future__ import annotations

from functools import cache
from importlib import import_module
from importlib.metadata import entry_points
from typing import Any

from planc_host.platform_support import unsupported_reason
from planc_runtime.interfaces.backend import Traits

GROUP = "planc.backends"
BUILT_IN = {
    "sim": "planc_runtime.backends.sim.backend:SimBackend",
    "local": "planc_runtime.optional.backends.local.backend:LocalBackend",
    "docker": "planc_runtime.optional.backends.docker.backend:DockerBackend",
    "kubernetes": "planc_runtime.optional.backends.kubernetes.backend:KubernetesBackend",
    "external": "planc_runtime.optional.backends.external.backend:ExternalBackend",
}
"""These are listed here because scanning the entry points takes longer than loading a backend."""


def built_in_class(name: str) -> Any:
    module, _, attribute = BUILT_IN[name].partition(":")
    return getattr(import_module(module), attribute)


@cache
def traits_of(name: str) -> Traits:
    """Return the traits that a backend declares, or the defaults.

    They are not inherited, because a released plug-in that extends `sim` must keep the histories
    of its pinned seeds.
    """
    if unsupported_reason(name):
        return Traits()
    if name in BUILT_IN:
        traits = vars(built_in_class(name)).get("traits")
    else:
        try:
            traits = vars(entry_points(group=GROUP)[name].load()).get("traits")
        except Exception:
            return Traits()  # `find_backend` reports a plug-in that is missing or broken.
    return traits if isinstance(traits, Traits) else Traits()
