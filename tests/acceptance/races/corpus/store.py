"""The files of the corpus. Each `trials.jsonl` of a live test has its results beside it."""

import lzma
import re
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

from planc_runtime.engine.judge.dispatch import judge_observed
from planc_runtime.races.explain.results import results_of
from planc_runtime.races.explain.trial_list import row_of
from planc_runtime.races.judge.alarms import Alarm
from planc_runtime.races.judge.conclusion import Conclusion
from planc_runtime.races.judge.stack_judge import LackingEvidence
from planc_runtime.races.recheck import conclusion_of
from planc_runtime.races.record.stored_trials import BlockRecord, read_blocks
from planc_runtime.races.record.trials import Ending

FOLDER = Path(__file__).with_name("trials")
_SUFFIX = ".jsonl.xz"
RECORDS = "PLANC_RECORD_TRIALS"
"""If this variable is set, a test that passes replaces its files in the corpus."""
_FOLDER_OF_HOST = re.compile(r'(?:/var)?/tmp/[^"\s]*/')
"""The folder of a test's module or database, which says nothing on another host."""


def names() -> list[str]:
    return sorted(each.name.removesuffix(_SUFFIX) for each in FOLDER.glob(f"*{_SUFFIX}"))


def results_file(name: str) -> Path:
    return FOLDER / f"{name}.txt"


def store(name: str, trials: str) -> None:
    packed = lzma.compress(_FOLDER_OF_HOST.sub("", trials).encode())
    (FOLDER / f"{name}{_SUFFIX}").write_bytes(packed)
    results_file(name).write_text(results_text(name))


def blocks(name: str) -> list[BlockRecord]:
    with lzma.open(FOLDER / f"{name}{_SUFFIX}", "rt", newline="\n") as file:
        return read_blocks(file)


def conclusions(name: str) -> list[Conclusion]:
    """Raises LackingEvidence."""
    return list(map(conclusion_of, blocks(name)))


def results_text(name: str) -> str:
    """Judge some stored trials by today's rules."""
    try:
        lines = [*_lines(each) for each in conclusions(name)]
    except LackingEvidence as error:
        lines = [f"{error}: record it again"]
    return "".join(f"{line}\n" for line in lines)


def _lines(conclusion: Conclusion) -> Iterator[str]:
    for location, claim, _ in results_of(conclusion):
        verdict = judge_observed(claim)
        yield f"{verdict.result}: {conclusion.block.headings[location].line}: {verdict.measured}"
        yield from (f"  {each}" for each in verdict.data.get("xfails", ()))
        yield from (f"  excuse: {each.text}" for each in verdict.excuses)
        yield from (f"  remark: {each}" for each in verdict.remarks if each.startswith("advisory"))
    tally = conclusion.tally
    yield from dict.fromkeys(f"allowed: {_alarm_text(each)}" for each in tally.allowed)
    yield from dict.fromkeys(f"excused: {_alarm_text(each)}" for each in tally.excused)
    for listed in (each for each in tally.listed if each.alarms):
        row, alarms = row_of(listed), "; ".join(map(_alarm_text, listed.alarms))
        yield f"trial: {row['calls']}, {row['schedule']}: {alarms}"
    endings = Counter(each.ending for each in tally.listed)
    yield "trials: " + ", ".join(
        f"{endings[each]} {each.value}" for each in Ending if endings[each]
    )


def _alarm_text(alarm: Alarm) -> str:
    kind = getattr(alarm.kind, "name", "INVARIANT").lower()
    places = (
        ".".join(filter(None, (e.table, e.column))) for e in (*alarm.places, *alarm.counterparts)
    )
    reads = [*alarm.broken, *([alarm.discrepancy.read] if alarm.discrepancy else ())]
    shown = " ".join(dict.fromkeys([*places, *(each.call.name for each in reads)]))
    return f"{kind} by {alarm.culprit.call.name} ({shown})"
