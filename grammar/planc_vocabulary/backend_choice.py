"""The backends on which a scenario is tried, which the compiler and the runtime must agree on.

Unless the user has chosen a backend, a scenario runs on the first of `ORDER` that can run it. The
rules here only leave out backends that are certain to refuse it. Any other refusal is found by
trying.
"""

from collections.abc import Collection, Iterable, Sequence
from typing import NamedTuple

ORDER = ("sim", "local", "docker")


class ServiceForms(NamedTuple):
    """The ways in which a service can be started."""

    python: bool
    command: bool
    image: bool
    compose: bool


def offered_backends(backend: str, *, is_chosen: bool) -> tuple[str, ...]:
    """Return the backends of a run. A default is only the first, unless it is not in `ORDER`."""
    return (backend,) if is_chosen or backend not in ORDER else ORDER[ORDER.index(backend) :]


def is_allowed(backend: str, only_on: Collection[str], skip_on: Collection[str]) -> bool:
    return backend in (only_on or (backend,)) and backend not in skip_on


def unable_backends(services: Iterable[ServiceForms], *, needs_processes: bool) -> set[str]:
    """Return the backends of `ORDER` that can run a scenario on no host."""
    unable = {"sim"} if needs_processes else set()
    for each in services:
        if each.compose or (each.image and not (each.command or each.python)):
            unable |= {"sim", "local"}
        elif each.command and not each.python:
            unable.add("sim")
    return unable


def candidates(
    offered: Sequence[str],
    only_on: Collection[str],
    skip_on: Collection[str],
    unable: Collection[str],
) -> tuple[str, ...]:
    """Return the backends to try, in their order. There are none if the plan intends a skip.

    If all that the plan allows are unable, one of them remains, which then says why it refuses.
    """
    allowed = tuple(each for each in offered if is_allowed(each, only_on, skip_on))
    return tuple(each for each in allowed if each not in unable) or allowed[-1:]
