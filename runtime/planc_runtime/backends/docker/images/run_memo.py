"""Record of the builds and pulls of a run, which its scenarios and xdist workers share."""

import contextlib
import fcntl
import hashlib
import json
from collections.abc import Callable
from typing import IO, Any

from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.images import ProjectRun


def once(
    run: ProjectRun, key: object, work: Callable[[], str], exists: Callable[[str], bool]
) -> str:
    """Return the image that `work` provides, or that it provided earlier in this run.

    Other processes wait for the one that does the work. A failure is repeated, not retried.
    """
    with contextlib.ExitStack() as stack:
        file = None
        # A read-only project, or a file system without locks, works without the record.
        with contextlib.suppress(OSError):
            file = _locked(run, key, stack)
        record = _read(file, run)
        if "message" in record:
            raise CannotRun(record["message"], help=record["help"])
        if "image" in record and exists(record["image"]):
            return str(record["image"])
        try:
            image = work()
        except CannotRun as error:
            _write(file, {"run": run.id, "message": error.message, "help": error.help})
            raise
        _write(file, {"run": run.id, "image": image})
        return image


def _locked(run: ProjectRun, key: object, stack: contextlib.ExitStack) -> IO[str] | None:
    if run.state is None:
        return None
    run.state.mkdir(parents=True, exist_ok=True)
    path = run.state / hashlib.sha256(repr(key).encode()).hexdigest()[:20]
    file = stack.enter_context(path.open("a+", encoding="utf-8"))
    fcntl.flock(file, fcntl.LOCK_EX)
    # Closing the file does not release the lock while a forked child still has it.
    stack.callback(fcntl.flock, file, fcntl.LOCK_UN)
    return file


def _read(file: IO[str] | None, run: ProjectRun) -> dict[str, Any]:
    if file is not None and run.id:
        file.seek(0)
        with contextlib.suppress(ValueError):
            record = json.loads(file.read())
            if isinstance(record, dict) and record.get("run") == run.id:
                return record
    return {}


def _write(file: IO[str] | None, record: dict[str, str]) -> None:
    if file is not None:
        with contextlib.suppress(OSError):
            file.truncate(0)
            file.write(json.dumps(record))
            file.flush()
