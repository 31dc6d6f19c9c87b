"""Locations in Compose files, and the errors and warnings that refer to them."""

from dataclasses import dataclass
from typing import NamedTuple


class Location(NamedTuple):
    """A range within one line. Lines and columns start at 1."""

    path: str
    """An absolute path."""
    line: int = 1
    column: int = 1
    offset: int = 0
    width: int = 0


@dataclass(frozen=True, slots=True)
class Problem:
    """An error or a warning. It quotes text only as the Compose file spells it, never a value
    that came from a variable or an env file.
    """

    name: str
    """The permanent name of the diagnostic."""
    location: Location | None
    """None refers to the `use` statement."""
    message: str
    help: str = ""
    is_error: bool = True


class ComposeError(Exception):
    """An error that ends the reading of one value or one file."""

    def __init__(self, problem: Problem, *, provisional: bool = False) -> None:
        super().__init__(problem.message)
        self.problem = problem
        self.provisional = provisional
        """True if the value depends on a variable that may be set when the stack runs."""
