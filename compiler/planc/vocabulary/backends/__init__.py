"""Capability tables of the built-in backends, one module per backend."""

from planc.vocabulary.backends.capability_types import CAPABILITIES, Backend, Mode
from planc.vocabulary.backends.docker_capabilities import DOCKER
from planc.vocabulary.backends.external_capabilities import EXTERNAL
from planc.vocabulary.backends.kubernetes_capabilities import KUBERNETES
from planc.vocabulary.backends.local_capabilities import LOCAL
from planc.vocabulary.backends.sim_capabilities import SIM
from planc_vocabulary.fault_definition import Support

BACKENDS: dict[str, Backend] = {
    backend.name: backend for backend in (SIM, LOCAL, DOCKER, KUBERNETES, EXTERNAL)
}

__all__ = ["BACKENDS", "CAPABILITIES", "Backend", "Mode", "Support"]
