"""Users, and the permissions of their roles on a folder and its contents."""

from __future__ import annotations

from collections.abc import Set
from dataclasses import dataclass

ALL = frozenset({"read", "write", "delete"})
NIGHT = (22, 6)


@dataclass(frozen=True)
class Right:
    folder: str
    actions: frozenset[str]
    hours: tuple[int, int] = (0, 24)
    """The start and end of the allowed period, in UTC."""
    only_office: bool = False


@dataclass(frozen=True)
class Person:
    name: str
    tenant: str
    role: str


@dataclass(frozen=True)
class Visit:
    """An access request: the action, its time and its source address."""

    action: str
    path: str
    hour: int
    from_office: bool


ROLES = {
    "admin": [Right("", ALL)],
    "editor": [Right("public", ALL), Right("projects", frozenset({"read", "write"}))],
    "viewer": [Right("public", frozenset({"read"}))],
    "engineer": [Right("projects/apollo", ALL)],
    "watchman": [Right("", frozenset({"read"}), hours=NIGHT)],
    "clerk": [Right("payroll", frozenset({"read", "write"}), only_office=True)],
}

PEOPLE = {
    person.name: person
    for person in [
        *(Person(role, "acme", role) for role in ROLES),
        Person("rival", "zenith", "admin"),
    ]
}
"""A mock company directory. At acme, each user is named after their role."""


def allowed(person: Person, visit: Visit, planted: Set[str]) -> bool:
    return any(_allows(right, visit, planted) for right in ROLES[person.role])


def _allows(right: Right, visit: Visit, planted: Set[str]) -> bool:
    actions = right.actions
    if "writers_can_delete" in planted and "write" in actions:
        actions = ALL
    return (
        visit.action in actions
        and _is_inside(visit.path, right.folder, planted)
        and _in_time(visit.hour, *right.hours, planted)
        and (visit.from_office or not right.only_office)
    )


def _is_inside(path: str, folder: str, planted: Set[str]) -> bool:
    # Correct: match the folder and its descendants, not every path with the same prefix.
    if "folder_prefix_match" in planted:
        return path.startswith(folder)
    return not folder or path == folder or path.startswith(f"{folder}/")


def _in_time(hour: int, start: int, end: int, planted: Set[str]) -> bool:
    # Correct: a period can span midnight.
    if start < end or "window_ends_at_midnight" in planted:
        return start <= hour < end
    return hour >= start or hour < end
