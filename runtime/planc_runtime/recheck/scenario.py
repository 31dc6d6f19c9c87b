"""The output of `planc recheck` for a scenario's folder."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from planc_host.ci_commands import disarm_json
from planc_host.text_sanitizer import sanitize
from planc_runtime.engine.record.completeness import Incomplete, require_whole
from planc_runtime.engine.summary.replay import replay_scenario
from planc_runtime.errors import CannotRun
from planc_runtime.history.verdict import Result
from planc_runtime.results.summary import ScenarioSummary, excuse_lines
from planc_runtime.results.verdict_rule import AS_EXPECTED


def recheck_scenario(folder: Path, *, as_json: bool) -> int:
    """Print each result and the verdict, and return the exit status. Raises CannotRun."""
    with _explained(folder):
        summary = replay_scenario(folder)
    if as_json:
        for row in _rows(summary):
            print(disarm_json(json.dumps(row, default=str)))
    else:
        print(sanitize("\n".join(_lines(summary))))
    return 0 if summary.verdict in AS_EXPECTED else 1


def require_whole_run(folder: Path) -> None:
    """Raise CannotRun if a file of the run in this folder is cut or missing."""
    with _explained(folder):
        require_whole(folder)


@contextmanager
def _explained(folder: Path) -> Iterator[None]:
    try:
        yield
    except Incomplete as error:
        help = "copy the whole folder of the scenario again, or repeat its run"
        raise CannotRun(f"the stored run is incomplete: {error}", help=help) from error
    except OSError as error:
        help = "name the whole folder of a scenario: reports/PLAN/scenarios/TEST"
        raise CannotRun(f"{error.filename}: {error.strerror}", help=help) from error
    except (ValueError, RecursionError) as error:
        help = f"to check one property of its history, name {folder / 'history.jsonl'}"
        raise CannotRun(f"{folder} cannot be judged again: {error}", help=help) from error


def _rows(summary: ScenarioSummary) -> Iterator[dict[str, Any]]:
    shown = {"line", "text", "result", "measured", "evidence", "data", "excuses"}
    yield from (each.model_dump(mode="json", include=shown) for each in summary.expectations)
    yield summary.model_dump(mode="json", include={"verdict", "because", "reasons", "excuses"})


def _lines(summary: ScenarioSummary) -> Iterator[str]:
    for each in summary.expectations:
        yield f"{each.result}: {each.line}: {each.text}"
        yield from (f"  {line}" for line in each.measured.splitlines())
    yield from (f"inconclusive: {each}" for each in summary.reasons)
    yield from excuse_lines(summary)
    is_reported = summary.reasons or any(
        e.result is not Result.PASSED for e in summary.expectations
    )
    because = "" if is_reported or not summary.because else f": {summary.because}"
    yield f"verdict: {summary.verdict}{because}"
