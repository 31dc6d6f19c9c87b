"""Plan text for marks, to see that their queries compile and what they return."""

import os
from pathlib import Path

lazy import pytest

from planc.init.learning.stores.footprints import Mark
from planc.init.recording.survey.request_templates import NUMBER
from planc.syntax.printer import literal
lazy from support import launch


def label(mark: Mark) -> str:
    flags = {"subject": mark.is_of_subject, "late": mark.is_late, "no": mark.is_removed}
    return " ".join([*(name for name, is_set in flags.items() if is_set), mark.description])


def printed(mark: Mark, name: str, expected: dict[int, bool]) -> tuple[str, list[str]]:
    """Return the declaration of a client, and steps that expect which numbers have a row."""
    reader, steps = mark.rows.reader, []
    lines = (*reader.settings, f"rows() {mark.rows.action}", f"has(n) {mark.has_row.action}")
    declaration = "\n".join((f"client {name} over {reader.protocol} {{", *lines, "}"))
    rows = f"{reader.name}.{mark.rows.name}({mark.rows.arguments})"
    steps.append(f"let {name}_rows = call {rows if reader.use else f'{name}.rows()'} on db")
    for number, has_row in expected.items():
        row = literal(mark.row.replace(NUMBER, str(number)))
        arguments = mark.has_row.arguments.replace("{n}", str(number))
        lookup = f"{reader.name}.{mark.has_row.name}({arguments})"
        steps += (
            f'expect python "printed_marks:occurs"({name}_rows, {row}, {int(has_row)})',
            f"let {name}_{number} = call {lookup if reader.use else f'{name}.has({number})'} on db",
            f"expect {name}_{number} == {literal(has_row)}",
        )
    return reader.use or declaration, steps


def occurs(result: list[object], row: str, times: int) -> bool:
    rows = [[*each.values()] if isinstance(each, dict) else [each] for each in result]
    return rows.count([row]) == times


def run(folder: Path, declarations: str, steps: list[str], backend: str) -> None:
    scenario = "\n".join(('scenario "it holds" {', "timeout 5min", *steps, "}"))
    (folder / "stores.plan").write_text(f'plan "Stores"\n{declarations}\n{scenario}\n')
    (folder / "planc.yaml").write_text(f"backend: {backend}\n")
    env = {**os.environ, "PYTHONPATH": str(Path(__file__).parent)}
    done = launch.planc("run", "stores.plan", cwd=folder, env=env, timeout=600)
    if " could not run)" in done.stdout:
        pytest.skip(done.stdout)
    assert done.returncode == 0, done.stdout + done.stderr
