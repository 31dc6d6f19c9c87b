"""The ports of a cluster's first plan: those that planc numbers, and those of a configuration."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import count

from planc.errors import UsageError

_FIRST_PORT = 8000
_LAST_PORT = 65535
_FIXED_PORT = re.compile(r"([A-Za-z_]\w*)=([1-9]\d{0,4})", re.ASCII)


@dataclass(frozen=True)
class ClusterPorts:
    numbers: Mapping[str, int]
    """It is empty if neither the command nor an option names a port."""
    are_configured: bool
    """Whether the program takes some of them from elsewhere than its command."""

    @classmethod
    def of(cls, named: Sequence[str], options: Sequence[str]) -> ClusterPorts:
        """Combine the names in the command with the arguments of `--port`. Raises UsageError."""
        fixed = dict(map(_parsed, options))
        if len(set(fixed.values())) < len(options):
            raise UsageError(
                "two --port options have the same name or the same number", "name each port once"
            )
        free = (number for number in count(_FIRST_PORT) if number not in fixed.values())
        numbers = {name: fixed.get(name) or next(free) for name in dict.fromkeys([*named, *fixed])}
        return cls(numbers, are_configured=not named or not fixed.keys() <= set(named))

    def lines(self, client_port: str, files: Sequence[str]) -> Iterator[str]:
        """Yield the service's lines. Each node gets its own copy of `files`, and may rewrite it."""
        if self.are_configured:
            name = files[0] if files else "node.conf"
            yield "# All nodes use the ports of the configuration, each on its own address."
            yield "# It must not listen on 127.0.0.1. If it differs between nodes, write it here:"
            yield f'# file "{name}" = "listen {{node.ip}}:{{port.{client_port}}}"'
            yield from (f'file "{each}" from "{each}"' for each in files)
        if not self.numbers:
            yield "# Replace this port with yours, and then name it after each `on` below."
        numbers = self.numbers or {"http": _FIRST_PORT}
        yield "ports " + ", ".join(f"{name} {number}" for name, number in numbers.items())


def _parsed(option: str) -> tuple[str, int]:
    match = _FIXED_PORT.fullmatch(option)
    if match is None or int(match[2]) > _LAST_PORT:
        raise UsageError(
            f"--port needs a name and a number from 1 to {_LAST_PORT}, but is `{option}`",
            "write it as in --port redis=6379",
        )
    return match[1], int(match[2])
