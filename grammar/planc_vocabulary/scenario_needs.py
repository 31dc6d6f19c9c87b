"""The faults and measures that the runtime must know of before a scenario starts."""

from __future__ import annotations

from collections.abc import Iterable

from planc_vocabulary.faults import FAULTS, ON_PORT
from planc_vocabulary.io_steps import AT_STEP
from planc_vocabulary.measures import MEASURES


def needs_among(names: Iterable[str]) -> tuple[str, ...]:
    """Return the needs among some functions of `planc_runtime.api`, sorted."""
    sampled = (each.identifier for each in MEASURES.values() if each.of_nodes)
    return tuple(sorted({*FAULTS, ON_PORT, AT_STEP, *sampled}.intersection(names)))
