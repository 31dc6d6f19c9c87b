"""Who has chosen the type of a value."""

from enum import IntEnum, auto


class Source(IntEnum):
    """A list has the highest source among its items."""

    PLAN = auto()
    """The plan or planc, as for a literal, a count or an HTTP status."""
    EXCHANGE = auto()
    """It is planc's record of a request or a response, in which only the body is the system's."""
    RESULT = auto()
    """It is the result of a call: the system's value, with the fields of an exchange."""
    SYSTEM = auto()
