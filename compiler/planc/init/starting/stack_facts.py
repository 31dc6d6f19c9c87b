"""What the description of a stack says about it, before it starts."""

from collections.abc import Collection

from planc_formats.compose.stack import Stack


def long_running(stack: Stack, jobs: Collection[str] = ()) -> list[str]:
    """Return the services that stay up. `jobs` are those that exit although nothing awaits that."""
    return [
        name
        for name, each in stack.services.items()
        if each.replicas and not stack.is_job(name) and name not in jobs
    ]


def has_containers(stack: Stack) -> bool:
    """Return whether Compose files describe a stack, and not a library of start commands."""
    return bool(stack.files)
