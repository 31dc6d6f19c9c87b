"""The generated faults that a backend lacks on every host, according to its capability table."""

from planc.vocabulary.backends import BACKENDS
from planc_vocabulary.faults import FAULTS
from planc_vocabulary.hunt_faults import GENERATED_KINDS, INCIDENT_KINDS
from planc_vocabulary.io_steps import AT_STEP


def unsupported_kinds(name: str) -> dict[str, str]:
    """Return each kind with the reason. A hunt finds those of a plug-in by trying them."""
    if (backend := BACKENDS.get(name)) is None:
        return {}
    return {
        kind: f"the backend `{name}` lacks it: {backend.modes[0].support[needed].means}"
        for kind in sorted(GENERATED_KINDS | INCIDENT_KINDS)
        if (needed := FAULTS[kind].capability) not in backend.capabilities
    }


def why_without_steps(name: str) -> str:
    """Return the reason why a backend has no failure points, or "" if it may have some."""
    is_lacking = name in BACKENDS and AT_STEP not in BACKENDS[name].capabilities
    return f"the backend `{name}` cannot see the steps of nodes" if is_lacking else ""
