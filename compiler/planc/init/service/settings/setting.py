"""A variable that a project's files mention."""

import re
from dataclasses import dataclass, field, replace
from enum import IntEnum, auto
from functools import cached_property

from planc.init.service.settings.connection_strings import (
    Connection,
    connection_in,
)
from planc.init.service.settings.variable_names import Meaning, Part, meaning_of

_PLACEHOLDER = re.compile(
    r"(?i)<.*>|\{.*\}|\[[a-z _-]+\]|x{3,}|\*{3,}|\.{3}|todo|(your|my)[ _-].*|your\w+|.*[ _-]here"
    r"|(change|replace|fix)[ _-]?(me|this|it|with).*"
)


class Origin(IntEnum):
    """Where a variable is mentioned, with the most reliable place first."""

    EXAMPLE = auto()
    """The example settings that the plan reads."""
    FRAMEWORK = auto()
    """The active configuration of Spring or Prisma."""
    PRIVATE = auto()
    """A file such as `.env`, whose values must not reach the plan."""
    INACTIVE = auto()
    """A comment, another example or another profile."""
    COMPOSE = auto()
    CODE = auto()


@dataclass(frozen=True)
class Setting:
    name: str
    value: str = field(repr=False)
    """Empty if the place gives none."""
    origin: Origin
    file: str

    @property
    def is_active(self) -> bool:
        """Whether the service has this value unless the plan overrides it."""
        return self.origin <= Origin.PRIVATE

    @property
    def is_blank(self) -> bool:
        return is_blank(self.value)

    @cached_property
    def connection(self) -> Connection | None:
        return connection_in(self.value)

    @cached_property
    def meaning(self) -> Meaning | None:
        named = meaning_of(self.name)
        if self.connection is None:
            return named
        return replace(named, part=Part.URL) if named else Meaning(self.name, Part.URL, None)


def is_blank(value: str) -> bool:
    """Return whether a value is empty, or a placeholder such as `<your key>`."""
    is_json = value.startswith(('{"', "{}"))
    return not value or (not is_json and _PLACEHOLDER.fullmatch(value[:200]) is not None)
