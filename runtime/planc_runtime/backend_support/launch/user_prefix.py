"""The command prefix that runs a program of this host as another user."""

from planc_runtime.interfaces.node import Launch

PROGRAM = "setpriv"


def of(launch: Launch) -> tuple[str, ...]:
    """Return the part of a node's command that changes its user. It may be empty."""
    argv = launch.argv or ()
    if not launch.user or argv[:1] != (PROGRAM,):
        return ()
    return argv[: next((n for n, word in enumerate(argv) if n and word[:2] != "--"), 0)]
