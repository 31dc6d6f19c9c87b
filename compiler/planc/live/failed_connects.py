"""The count of connections that this host could not establish.

The kernel refuses a connection to a closed port without telling the port's owner. This count is the
only trace of the attempt, and it includes those of all other programs.
"""

from contextlib import suppress
from pathlib import Path


def failed_connects() -> int | None:
    """Return the count, or None if the system does not publish it."""
    with suppress(OSError, ValueError):
        lines = Path("/proc/net/snmp").read_text(encoding="ascii").splitlines()
        names, values = (line.split() for line in lines if line.startswith("Tcp:"))
        return int(values[names.index("AttemptFails")])
    return None
