"""Exception type for command-line usage errors, which carries a message and a suggested fix."""

lazy from collections.abc import Iterable

lazy from planc.diagnostics.spelling import did_you_mean


class UsageError(Exception):
    """The command cannot run. It is shown as `error:` and `help:` lines, without a traceback."""

    def __init__(self, message: str, help: str = "") -> None:
        super().__init__(message)
        self.message = message
        self.help = help


def suggestion(word: str, known: Iterable[str], otherwise: str = "") -> str:
    """Return "did you mean `x`?", or `otherwise` if no known word is close."""
    return did_you_mean(word, known) or otherwise


def flag_of(name: str) -> str:
    """Return an option as it is typed, given its attribute."""
    return f"-{name}" if len(name) == 1 else f"--{name.replace('_', '-')}"
