"""A trial, which asks the gate about each edit and runs those that it lets through."""

import shutil
import subprocess
import tempfile
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from enum import StrEnum
from pathlib import Path

from tests.acceptance.laws.law import Verdict
from tests.acceptance.laws.plan_text import files_of
from tests.acceptance.laws.runner import Runner, Start, write_project

from planc.pipeline.diff_snapshots import snapshots
from planc.tools.diff import compare
from planc.tools.diff.change import UNPROVEN

from .edits import Edit

_DOUBLE = """import asyncio

import billing_policy


async def main(node):
    async def answer(reader, writer):
        await reader.readuntil(b"\\r\\n\\r\\n")
        await asyncio.sleep(billing_policy.DELAY)
        writer.write(b"HTTP/1.1 200 OK\\r\\ncontent-length: 0\\r\\n\\r\\n")

    server = await asyncio.start_server(answer, node.ip, node.ports["http"])
    await server.serve_forever()
"""


class Gate(StrEnum):
    INVALID = "invalid"
    """A version does not compile, so the edit tests nothing."""
    STOPPED = "stopped"
    PASSED = "let through"


@dataclass(frozen=True)
class Outcome:
    edit: Edit
    gate: Gate
    new: Verdict | None = None
    """None if the version did not have to run."""
    old: Verdict | None = None

    @property
    def is_violation(self) -> bool:
        return (self.old, self.new) == (Verdict.FAILED, Verdict.PASSED)


def _write_services(project: Path, *, is_edited: bool) -> None:
    shutil.copy(Path(__file__).parent / "services/quirky.py", project / "plans")
    (project / "plans/double.py").write_text(_DOUBLE)
    (project / "billing_policy.py").write_text("DELAY = 0\n" if is_edited else "DELAY = 0.3\n")


def write_versions(edit: Edit, folder: Path) -> tuple[Path, Path]:
    """Write the projects `old` and `new`. They may exist already, with another edit."""
    for name, case in (("old", edit.old), ("new", edit.new)):
        if not (folder / name).exists():
            write_project(folder / name, {})
        for file, text in files_of(case, "case").items():
            (folder / name / "plans" / file).write_text(text)
        _write_services(folder / name, is_edited=edit.edits_module and name == "new")
    return folder / "old", folder / "new"


def ask_gate(edit: Edit, folder: Path) -> Gate:
    comparison = compare(*snapshots(*map(str, write_versions(edit, folder))))
    if comparison.broken:
        return Gate.INVALID
    is_stopped = any(each.fails({UNPROVEN}) for each in comparison.changes)
    return Gate.STOPPED if is_stopped else Gate.PASSED


def _runner(start: Start, *, is_edited: bool) -> Runner:
    def start_with_double(*command: str, cwd: Path) -> subprocess.CompletedProcess[str]:
        _write_services(cwd, is_edited=is_edited)
        return start(*command, cwd=cwd)

    return Runner(start_with_double)


def run_versions(outcomes: Sequence[Outcome], start: Start) -> list[Outcome]:
    """Run the new version of each edit, and the old one if the new one passes."""
    # Only the edits of the module have a double, so one version of it serves a whole batch.
    new = _runner(start, is_edited=True).verdicts([each.edit.new for each in outcomes])
    passing = [e for e, verdict in zip(outcomes, new, strict=True) if verdict is Verdict.PASSED]
    old = iter(_runner(start, is_edited=False).verdicts([each.edit.old for each in passing]))
    return [
        replace(each, new=verdict, old=next(old) if verdict is Verdict.PASSED else None)
        for each, verdict in zip(outcomes, new, strict=True)
    ]


def outcomes_of(edits: Sequence[Edit], start: Start) -> list[Outcome]:
    with tempfile.TemporaryDirectory(prefix="soundness-") as folder:
        asked = [Outcome(each, ask_gate(each, Path(folder))) for each in edits]
    run = iter(run_versions([each for each in asked if each.gate is Gate.PASSED], start))
    return [next(run) if each.gate is Gate.PASSED else each for each in asked]


def report(outcomes: Sequence[Outcome]) -> Iterator[str]:
    """Yield the counts, and a table of the groups of violations."""
    gates = Counter(each.gate for each in outcomes)
    yield f"{len(outcomes):,} edits: " + ", ".join(f"{gates[each]:,} {each}" for each in Gate)
    for version in ("new", "old"):
        verdicts = Counter(filter(None, (getattr(each, version) for each in outcomes)))
        counts = ", ".join(f"{count:,} {verdict}" for verdict, count in verdicts.most_common())
        yield f"runs of the {version} version: {counts or 'none'}"
    groups = defaultdict(list)
    for edit in (each.edit for each in outcomes if each.is_violation):
        groups[edit.kind, edit.old.problem].append(edit.name.rpartition("/")[2])
    yield f"{sum(map(len, groups.values())):,} violations"
    if groups:
        yield "\n| edit | problem | numbers of the edits |\n| --- | --- | --- |"
    for group, numbers in sorted(groups.items()):
        yield f"| {' | '.join(group)} | {' '.join(numbers)} |"
