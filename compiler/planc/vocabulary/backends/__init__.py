"""Capability tables of the built-in backends, one module per backend."""

from __future__ import annotations

from planc.vocabulary.backends.docker import DOCKER
from planc.vocabulary.backends.local import LOCAL
from planc.vocabulary.backends.sim import SIM
from planc.vocabulary.backends.support import CAPABILITIES, Backend, Mode, Support

BACKENDS: dict[str, Backend] = {backend.name: backend for backend in (SIM, LOCAL, DOCKER)}
LATER_BACKENDS = ("kubernetes",)
"""Reserved backend names that plans may already use."""

__all__ = ["BACKENDS", "CAPABILITIES", "LATER_BACKENDS", "Backend", "Mode", "Support"]
