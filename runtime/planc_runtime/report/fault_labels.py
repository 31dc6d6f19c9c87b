"""The label of a fault in a diagram, which names nodes where its statement has a variable."""

from __future__ import annotations

import re

from planc_runtime.results.summary import FaultSummary


def label_of(fault: FaultSummary) -> str:
    """Return a text such as "crash n2". Earlier releases stored only the statement and targets."""
    if fault.applied:
        return fault.applied
    is_named = set(fault.targets) <= set(re.findall(r"[\w.-]+", fault.name))
    return fault.name + ("" if is_named else f" (on {', '.join(fault.targets)})")
