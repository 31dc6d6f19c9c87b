"""The stored failures whose text at 80 columns is pinned. To add the result of a real run:

python tests/support/stored_stories.py NAME reports/PLAN/scenarios/TEST
"""

import re
import sys
from pathlib import Path

from planc_runtime.results.failure_text import failure_lines
from planc_runtime.results.reported_stories import failures_of
from planc_runtime.results.summary import ScenarioSummary

FOLDER = Path(__file__).parents[1] / "runtime/results/stories"
_REQUIRED = {"plan", "source", "title", "test", "line", "text", "result", "expectations"}
_DIRECTORY = re.compile(r"(?<![\w/.])/(?:tmp|home|root|work|var|usr|opt|Users)/(?:[\w.+@-]+/)*")


def rendered(summary: ScenarioSummary) -> str:
    return "".join(f"{each.text}\n" for each in failure_lines(summary, 80))


def add(name: str, run: Path) -> None:
    """Store a result without absolute paths, and without the fields that its text does not need."""
    whole = ScenarioSummary.read(run).model_dump_json()
    summary = ScenarioSummary.model_validate_json(_DIRECTORY.sub("", whole))
    summary.expectations, text = failures_of(summary), rendered(summary)
    for record in (summary, *summary.expectations):
        for key, field in type(record).model_fields.items():
            if key not in _REQUIRED:
                value = getattr(record, key)
                setattr(record, key, field.get_default(call_default_factory=True))
                if key == "story" or not _renders_as(summary, text):
                    setattr(record, key, value)
    stored = summary.model_dump_json(exclude_defaults=True)
    (FOLDER / f"{name}.json").write_text(f"{stored}\n", encoding="utf-8")
    (FOLDER / f"{name}.txt").write_text(text, encoding="utf-8")


def _renders_as(summary: ScenarioSummary, text: str) -> bool:
    try:
        return rendered(summary) == text
    except KeyError:
        return False  # A race of an earlier release needs its data.


if __name__ == "__main__":
    add(sys.argv[1], Path(sys.argv[2]))
