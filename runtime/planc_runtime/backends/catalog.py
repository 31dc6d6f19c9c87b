"""Catalog of the backends: where their classes are, and which traits these declare."""

from functools import cache
from importlib.metadata import entry_points
from pkgutil import resolve_name

from planc_host.platform_support import unsupported_reason
from planc_runtime.interfaces.backend import Traits

GROUP = "planc.backends"
BUILT_IN = {
    "sim": "planc_runtime.backends.sim.backend:SimBackend",
    "local": "planc_runtime.backends.local.backend:LocalBackend",
    "docker": "planc_runtime.backends.docker.backend:DockerBackend",
    "kubernetes": "planc_runtime.backends.kubernetes.backend:KubernetesBackend",
    "external": "planc_runtime.backends.external.backend:ExternalBackend",
}
"""They are named as in an entry point, because the engine imports no backend. Scanning the
entry points takes longer than loading one.
"""


@cache
def traits_of(name: str) -> Traits:
    """Return the traits that a backend declares, or the defaults.

    They are not inherited, because a plug-in that extends a backend may lack what that one has.
    """
    if unsupported_reason(name):
        return Traits()
    if name in BUILT_IN:
        traits = vars(resolve_name(BUILT_IN[name])).get("traits")
    else:
        try:
            traits = vars(entry_points(group=GROUP)[name].load()).get("traits")
        except Exception:
            return Traits()  # `find_backend` reports a plug-in that is missing or broken.
    return traits if isinstance(traits, Traits) else Traits()
