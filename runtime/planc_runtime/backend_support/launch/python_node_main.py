"""Entry point that imports a Python service's `package.module:main` and runs it as a node process.

As in a simulation, the service gets a NodeInfo and a running asyncio loop, and is cancelled when it
should stop. It can install its own SIGTERM handler instead.
"""

from __future__ import annotations

import asyncio
import importlib
import inspect
import os
import signal
import sys
from collections.abc import Awaitable, Callable
from typing import Any

from planc_runtime.interfaces.node import NodeInfo


def resolve(entry: str) -> Callable[[NodeInfo], Awaitable[Any]]:
    """Import `package.module:callable`. Exit with a plain message if that fails."""
    module, _, name = entry.partition(":")
    try:
        found: Any = importlib.import_module(module)
    except ModuleNotFoundError as missing:
        if missing.name is None or not f"{module}.".startswith(f"{missing.name}."):
            raise
        folders = os.environ.get("PYTHONPATH", "").replace(os.pathsep, ", ")
        raise SystemExit(f"there is no module {missing.name!r}; looked for in {folders}") from None
    for part in name.split("."):
        found = getattr(found, part, None)
    if not callable(found):
        raise SystemExit(f"module {module!r} has no callable {name!r}")
    return found  # type: ignore[no-any-return]


def call_main(main: Callable[..., Awaitable[Any]], info: NodeInfo) -> Awaitable[Any]:
    """Call a service's function, and pass the node unless the function has no parameter."""
    has_parameter = inspect.signature(main, follow_wrapped=False).parameters
    return main(info) if has_parameter else main()


async def serve(main: Callable[[NodeInfo], Awaitable[Any]], info: NodeInfo) -> None:
    task = asyncio.ensure_future(call_main(main, info))
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, task.cancel)
    try:
        await task
    except asyncio.CancelledError:
        return


def run() -> None:
    info = NodeInfo.from_json(os.environ["PLANC_NODE"])
    asyncio.run(serve(resolve(sys.argv[1]), info))


if __name__ == "__main__":
    run()
