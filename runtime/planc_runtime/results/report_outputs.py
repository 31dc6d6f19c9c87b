"""The outputs that planc's commands write into a report directory, and their claims.

Every command claims its outputs before it runs anything, so it replaces only planc's own files.
"""

import glob
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from planc_host.system_calls.paths import relative_path
from planc_host.written_files import claims
from planc_host.written_files.claims import ForeignFileError
from planc_host.written_files.signatures import Output
from planc_runtime.errors import CannotRun
from planc_runtime.results.manifest import EARLIER, FILE_NAME, PLAN_OUTPUTS, RUN_OUTPUTS
from planc_runtime.results.write_errors import explain_write_errors

OPTION = "--reports DIR"
SETTING = "`reports: DIR` in planc.yaml"
_MANIFEST = (b'"plans"', b'"did_not_run"')
_RUN_SUMMARY = (b'"verdict"', b'"because"', b'"counts"', b'"plans"')
_PLAN_SUMMARY = (b'"plan"', b'"source"', b'"verdict"', b'"counts"')
_SCENARIO_SUMMARY = (b'"plan"', b'"plan_title"', b'"test"')
_HUNT_REPORT = (b"# Hunt\n\n`", b"planc hunt")

RUN = Output(
    (FILE_NAME, *RUN_OUTPUTS, EARLIER, "pytest.log"),
    {FILE_NAME: _MANIFEST, "summary.json": _RUN_SUMMARY},
)
MEASURED_LINES = Output(("lines.json",), {"lines.json": (b'"version"', b'"states"')})
AUTHORITY = Output(("ca.pem",), {FILE_NAME: _MANIFEST})
HUNT_REPORT = Output(("hunt.md",), {"hunt.md": _HUNT_REPORT})
HUNTED = Output(("hunted",), {"hunt.md": _HUNT_REPORT, "hunted/*/summary.json": _RUN_SUMMARY})
MUTATE = Output(("mutate",), {f"mutate/**/{FILE_NAME}": _MANIFEST})


def pages_of(plan: str) -> Output:
    """Return what is rendered from the results of the plan with this key."""
    names = tuple(f"{plan}/{name}" for name in PLAN_OUTPUTS if name != "scenarios")
    return Output(names, {f"{glob.escape(plan)}/summary.json": _PLAN_SUMMARY})


def results_of(plan: str) -> Output:
    summaries = f"{glob.escape(plan)}/scenarios/*/summary.json"
    return Output((f"{plan}/scenarios",), {summaries: _SCENARIO_SUMMARY})


def outputs_of_run(plans: Iterable[str]) -> list[Output]:
    return [RUN, *(part(plan) for plan in sorted(set(plans)) for part in (pages_of, results_of))]


def claim_for_run(reports: Path, outputs: Sequence[Output], option: str = OPTION) -> None:
    """Claim outputs until the lock of the directory is released. Raises CannotRun."""
    with _explained(reports, option):
        claims.claim(reports, outputs, ends_with_lock=True)


@contextmanager
def replacing_outputs(
    reports: Path, outputs: Sequence[Output], option: str = OPTION
) -> Iterator[None]:
    """Claim outputs for the duration of the block. Raises CannotRun."""
    with _explained(reports, option):
        claims.claim(reports, outputs)
    try:
        yield
    finally:
        claims.record(reports, outputs)


@contextmanager
def _explained(reports: Path, option: str) -> Iterator[None]:
    try:
        with explain_write_errors(reports):
            yield
    except ForeignFileError as error:
        path = min(relative_path(error.path), str(error.path), key=len)
        raise CannotRun(
            f"the reports would replace `{path}`, but {error.reason}",
            help=f"move or delete that file, or write the reports elsewhere: {option}",
        ) from None
