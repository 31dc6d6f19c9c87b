"""Setup of code coverage measurement for Python and Go node processes.

A `sitecustomize` directory at the front of PYTHONPATH makes every Python interpreter of the node
measure itself. It saves its data at exit, on SIGTERM, on request before a SIGKILL, and every second
in case another process kills it.

A Go program built with `go build -cover` writes to GOCOVERDIR when its main function returns. A
killed Go program leaves no data.
"""

from __future__ import annotations

from pathlib import Path

import planc_vocabulary
from planc_runtime.errors import CannotRun

STARTUP = Path(__file__).with_name("coverage_startup")

GO = "go"
"""The subdirectory of the coverage directory to which Go programs write."""

_OWN_CODE = (Path(__file__).resolve().parents[2], Path(planc_vocabulary.__file__).resolve().parent)

_SETTINGS = """\
# Written by planc for the processes of one node.
[run]
branch = true
omit = {omit}
context = {context}
disable_warnings = no-data-collected
"""

_CONFLICTING_VARIABLES = ("COVERAGE_PROCESS_START", "COVERAGE_PROCESS_CONFIG")
"""Variables that would make nodes join the test process' own measurement, which conflicts."""


def measure(env: dict[str, str], directory: Path, node: str) -> None:
    """Prepare the coverage measurement of a node and add the necessary variables to `env`.

    Each process writes one data file to `directory`/coverage/, with the static context `<name of
    the directory>|<node>`. Go programs write to coverage/go/ unless the service sets GOCOVERDIR.
    Raises CannotRun if the directory is not writable.
    """
    folder = directory.absolute() / "coverage"
    settings = folder / f"{node}.ini"
    omit = "\n    ".join(str(package / "*") for package in _OWN_CODE)
    context = f"{directory.name}|{node}"
    # Coverage expands environment variables in its settings, so dollar signs must be escaped.
    text = _SETTINGS.format(omit=omit, context=context).replace("$", "$$")
    try:
        (folder / GO).mkdir(parents=True, exist_ok=True)
        settings.write_text(text, encoding="utf-8")
    except OSError as error:
        raise CannotRun(f"cannot write {settings}: {error.strerror}") from None
    for name in _CONFLICTING_VARIABLES:
        env.pop(name, None)
    env["PLANC_COVERAGE"] = str(settings)
    env.setdefault("GOCOVERDIR", str(folder / GO))


def remove_partial_data(directory: Path) -> None:
    """Remove the partial files of nodes that died while saving. Published files are complete.

    A Go program that never wrote its counters leaves only its metadata, which Go's tools would
    report as 0.0 % coverage.
    """
    folder = directory / "coverage"
    for partial in folder.glob(".partial.*"):
        partial.unlink(missing_ok=True)
    for metadata_file in (folder / GO).glob("covmeta.*"):
        if not any((folder / GO).glob(f"covcounters.{metadata_file.suffix[1:]}.*")):
            metadata_file.unlink(missing_ok=True)
