"""How a service starts, as the options of `planc init` say it."""

import re
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from planc.errors import UsageError

MAX_COMMANDS = 8
_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_]*")


@dataclass(frozen=True)
class StartOptions:
    """Each command is a line for a shell."""

    commands: Sequence[str] = ()
    builds: Sequence[str] = ()
    setups: Sequence[str] = ()
    databases: Sequence[str] = ()
    variables: Mapping[str, str] = field(default_factory=dict)

    def words(self) -> list[str]:
        """Return the options as they are typed."""
        values = {
            "--command": self.commands,
            "--with": self.databases,
            "--build": self.builds,
            "--setup": self.setups,
            "--env": [f"{name}={value}" for name, value in self.variables.items()],
        }
        return [word for flag, some in values.items() for each in some for word in (flag, each)]

    def completed_by(self, other: StartOptions) -> StartOptions:
        """Return these options, with those of `other` for each kind that is missing."""
        return StartOptions(
            self.commands or other.commands,
            self.builds or other.builds,
            self.setups or other.setups,
            self.databases or other.databases,
            {**other.variables, **self.variables},
        )

    def check(self) -> None:
        """Raise UsageError for a command that no shell could run."""
        if len(self.commands) > MAX_COMMANDS:
            raise UsageError(
                f"there are {len(self.commands)} commands, but at most {MAX_COMMANDS} are allowed",
                "name those that the main write needs, and add others to the plan later",
            )
        for line in (*self.commands, *self.builds, *self.setups):
            try:
                words = shlex.split(line, comments=True)
            except ValueError as error:
                raise UsageError(
                    f"the command {line!r} has an unclosed quote or ends with a backslash",
                    "write it as you would in a shell, and put quotes around the whole",
                ) from error
            if not words:
                raise UsageError("a command is empty", "write it as in --command 'npm start'")


def variables_of(assignments: Sequence[str]) -> dict[str, str]:
    """Read the values of `--env`. Raises UsageError."""
    found = {}
    for each in assignments:
        name, sign, found[name] = each.partition("=")
        if not (sign and _NAME.fullmatch(name)):
            raise UsageError(
                f"--env needs NAME=VALUE, but got {name!r}", "write it as in --env DEBUG=1"
            )
    return found
