"""The decision whether a command needs a runner on a container engine."""

from collections.abc import Callable, Collection
from contextlib import closing

from planc.errors import UsageError
from planc_host.platform_support import runs_natively, unsupported_reason
from planc_runtime.container_engine.address import find_engine
from planc_runtime.container_engine.connection import connect
from planc_runtime.container_engine.description import Description, describe
from planc_runtime.errors import CannotRun


def engine_for(
    backends: Collection[str],
    opt_in: str,
    *,
    is_allowed: bool,
    on_missing: Callable[[], object] = lambda: None,
) -> Description | None:
    """Return the engine in which these backends must run, or None if they run on this host.

    Raises UsageError if they can run in neither. `opt_in` is the option for a remote engine.
    `on_missing` is called if they stay on this host because no engine responds.
    """
    foreign = [each for each in backends if not runs_natively(each)]
    try:
        address = find_engine()
        if address.is_remote and not is_allowed:
            raise UsageError(
                f"the container engine at {address.url} is on another machine, and may be shared",
                f"add `{opt_in}` to send it the project, and to start a container there that has "
                "the rights of root on that machine",
            )
        with closing(connect(address)) as client:
            engine = describe(client, address)
    except CannotRun as error:
        # The first backend is the command's. Scenarios for another one are inconclusive.
        if runs_natively(first := next(iter(backends))):
            on_missing()
            return None
        raise UsageError(
            f"{unsupported_reason(first)}; planc can run it in a container, but {error.message}",
            error.help + ", or run it here with `--on sim`" * runs_natively("sim"),
        ) from None
    return engine if foreign or engine.needs_runner() else None
