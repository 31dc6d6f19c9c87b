"""Patches that make `random`, `os.urandom` and `uuid` deterministic in each simulated process."""

import os
import random
import ssl
import tempfile
import uuid
from types import FunctionType
from typing import Any

from planc_runtime.backends.sim.patches.patcher import Patches, per_process
from planc_runtime.backends.sim.processes.current_process import PROCESS
from planc_runtime.backends.sim.processes.process import Process

_MODULE_FUNCTIONS = [
    name
    for name, value in vars(random).items()
    if isinstance(getattr(value, "__self__", None), random.Random)
]
"""The module functions that are bound methods of the global generator."""
_FRESH_UUID_STATE = {"_last_timestamp_v6": None, "_last_timestamp_v7": None, "_last_counter_v7": 0}


def apply(patches: Patches) -> None:
    for name in _MODULE_FUNCTIONS:
        patches.function(random, name, _with_process_rng(name))
    patches.set(random.Random, "seed", _seed_of(random.Random.seed))
    patches.function(os, "urandom", per_process(os.urandom, _entropy))
    if hasattr(os, "getrandom"):
        patches.function(os, "getrandom", per_process(os.getrandom, _entropy))
    patches.function(uuid, "getnode", per_process(uuid.getnode, _hardware_address))
    patches.function(uuid, "uuid1", per_process(uuid.uuid1, _uuid1))
    for name in ("uuid6", "uuid7"):
        patches.function(uuid, name, _with_own_globals(getattr(uuid, name), _FRESH_UUID_STATE))
    patches.function(ssl, "RAND_bytes", per_process(ssl.RAND_bytes, _entropy))
    # It is seeded again whenever the process id changes, but every simulation has the same ids.
    patches.set(tempfile, "_name_sequence", None)


def _with_own_globals(real: Any, fresh: dict[str, Any]) -> Any:
    """Wrap a function so that each process has its own copy of the globals that it assigns."""

    def simulated(process: Process, *args: Any, **keywords: Any) -> Any:
        if real not in process.own_functions:
            namespace = real.__globals__ | fresh
            own = FunctionType(real.__code__, namespace, argdefs=real.__defaults__)
            process.own_functions[real] = own
        return process.own_functions[real](*args, **keywords)

    return per_process(real, simulated)


def _with_process_rng(name: str) -> Any:
    real = getattr(random, name)

    def simulated(process: Process, *args: Any, **keywords: Any) -> Any:
        return getattr(process.random, name)(*args, **keywords)

    return per_process(real, simulated)


def _seed_of(real: Any) -> Any:
    """Return a `seed` method that takes the default seed from the process's entropy."""

    def seed(self: random.Random, a: Any = None, version: int = 2) -> None:
        process = PROCESS.get()
        if a is None and process is not None and not isinstance(self, random.SystemRandom):
            a = process.entropy.getrandbits(256)
        real(self, a, version)

    return seed


def _entropy(process: Process, size: int, flags: int = 0) -> bytes:
    return process.entropy.randbytes(size)


def _hardware_address(process: Process) -> int:
    """Return a locally administered MAC address that is derived from the host's IP address."""
    parts = [int(part) for part in process.host.address.split(".")]
    return 0x02_00_00_00_00_00 | int.from_bytes(bytes(parts), "big")


def _uuid1(process: Process, node: int | None = None, clock_seq: int | None = None) -> uuid.UUID:
    """Build a version 1 UUID as RFC 9562 specifies. The C library would query the real host."""
    timestamp = int(process.wall() * 10_000_000) + 0x01B2_1DD2_1381_4000
    timestamp = max(timestamp, process.last_uuid + 1)
    process.last_uuid = timestamp
    sequence = process.entropy.getrandbits(14) if clock_seq is None else clock_seq
    return uuid.UUID(
        fields=(
            timestamp & 0xFFFFFFFF,
            timestamp >> 32 & 0xFFFF,
            timestamp >> 48 & 0x0FFF,
            sequence >> 8 & 0x3F,
            sequence & 0xFF,
            _hardware_address(process) if node is None else node,
        ),
        version=1,
    )
