"""Management of the report directory: locking against concurrent runs, and creation of log, request
and scratch files.
"""

from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from pathlib import Path
from typing import IO

from planc.errors import UsageError
from planc_host.report_dir_lock import ReportDir
from planc_host.system_calls.paths import relative_path
from planc_host.written_files.listing import announce
from planc_host.written_files.signatures import Output
from planc_runtime.errors import PlancError
from planc_runtime.results.report_outputs import OPTION, claim_for_run, replacing_outputs
from planc_runtime.session.request import SessionRequest
lazy from planc_host.temporary_folders import scratch_folder

LOG = "pytest.log"
_REQUEST = ".request.json"


@contextmanager
def lock_or_side_dir(reports: Path, outputs: Sequence[Output]) -> Iterator[ReportDir]:
    """Lock the report directory, or a new side directory if it is in use. Raises UsageError."""
    # The results of a side directory end in the shared one too.
    with as_usage_error():
        claim_for_run(reports, outputs)
    with _writing(reports):
        directory = ReportDir.take(reports)
    with directory:
        with as_usage_error():
            claim_for_run(directory.folder, outputs)
        yield directory


@contextmanager
def replacing(reports: Path, outputs: Sequence[Output], option: str = OPTION) -> Iterator[None]:
    """Claim outputs for the duration of the block. Raises UsageError."""
    with ExitStack() as stack:
        with as_usage_error():
            stack.enter_context(replacing_outputs(reports, outputs, option))
        yield


def lock_exclusively(reports: Path) -> ReportDir:
    """Lock a directory that cannot be shared. Raises UsageError if another run holds it."""
    with _writing(reports):
        directory = ReportDir.alone(reports)
    if directory is None:
        raise UsageError(
            f"another run is writing to {display_path(reports)}",
            "wait until it ends, or write elsewhere: --reports DIR",
        )
    return directory


def open_log(reports: Path) -> IO[bytes]:
    """Open the file for pytest's own output. Raises UsageError if it cannot be written."""
    with _writing(reports):
        reports.mkdir(parents=True, exist_ok=True)
        announce(reports / LOG)
        return (reports / LOG).open("wb")


def log_tail(log: Path, count: int) -> str:
    """Return the last lines of pytest's output, or nothing if the file cannot be read."""
    try:
        lines = log.read_text(encoding="utf-8", errors="replace").splitlines()
    except OSError:
        return ""
    return "\n".join(lines[-count:])


@contextmanager
def request_file(request: SessionRequest) -> Iterator[Path]:
    """Write a request into its report directory for the duration of the block."""
    path = request.reports.absolute() / _REQUEST
    with _writing(request.reports):
        announce(path)
        request.write(path)
    try:
        yield path
    finally:
        with suppress(OSError):
            path.unlink()


def scratch_dir(reports: Path, prefix: str) -> AbstractContextManager[Path]:
    """Provide a temporary folder, after removing those that killed processes have left."""
    return writable(scratch_folder(reports, prefix), reports)


@contextmanager
def writable(folder: AbstractContextManager[Path], parent: Path) -> Iterator[Path]:
    """Yield a temporary folder. Raises UsageError if it cannot be created."""
    with ExitStack() as stack:
        with _writing(parent):
            path = stack.enter_context(folder)
        yield path


def display_path(path: Path) -> str:
    """Return the relative or the absolute form of a path, whichever is shorter."""
    relative = relative_path(path)
    return relative if len(relative) < len(str(path)) else str(path)


@contextmanager
def as_usage_error() -> Iterator[None]:
    """Convert the runtime's errors in the block into UsageError."""
    try:
        yield
    except PlancError as error:
        raise UsageError(error.message, error.help) from error


@contextmanager
def _writing(reports: Path) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        path = display_path(Path(error.filename or reports))
        raise UsageError(
            f"the reports could not be written: {path}: {error.strerror or type(error).__name__}",
            "write them elsewhere: --reports DIR",
        ) from error
