"""The rows of the results: one for a variant, and one for each fix of a real race."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from .images import InstallationError
from .manifest import Application, Race, Variant
from .measurement import add_lines, delete_lines, learn, run
from .overlaps import Exploration, explore, replay_with_fix
from .project import prepare

COLUMNS = ("application", "writes", "tested", "plan lines", "init", "verdict", "races")


@dataclass(frozen=True)
class Row:
    cells: dict[str, object]
    is_expected: bool = False


def measure(variant: Variant, output: Path, cache: Path) -> Iterator[Row]:
    application = variant.application
    cells: dict[str, object] = {"application": variant.name, "writes": len(application.writes)}
    try:
        project = prepare(variant, output, cache)
    except InstallationError as error:
        yield Row(cells | {"verdict": error})
        return
    learned = learn(project)
    cells["init"] = f"{learned.seconds:.0f} s"
    if not learned.plan:
        yield Row(cells | {"verdict": "no plan"})
        return
    cells["plan lines"] = len(learned.plan.splitlines())
    delete_lines(project, application.fatal_incidents)
    # Such a line could also accept the planted bug.
    if not variant.bug:
        add_lines(project, application.decisions)
    # The recording's plan alone must find a planted bug. A load is left only for other stores.
    load = "plans/stack_load.plan"
    has_load = (project / load).exists() and not variant.bug
    verdict = run(project, load).verdict if has_load else "passed"
    exploration = explore(project)
    # A real race must not count as a planted bug, whose wrapper can also add or hide one.
    if any(finding.incident for finding in exploration.findings):
        verdict = "failed"
    cells |= {"tested": exploration.tested, "verdict": verdict}
    if variant.bug:
        yield Row(cells, verdict == "failed")
        return
    races = judge_races(exploration, application.races)
    yield Row(cells | races.cells, verdict == "passed" and races.is_expected)
    yield from measure_fixes(project, application, exploration)


def judge_races(exploration: Exploration, races: Sequence[Race] | None) -> Row:
    surprises = exploration.surprises(races or ())
    if races is None:
        notes = ["not examined", *surprises]
        is_expected = bool(exploration.findings) or not surprises
    else:
        notes, is_expected = surprises or [f"{len(races)}, as expected"], not surprises
    if exploration.trials_left:
        notes.append(f"trials left out: {exploration.trials_left}")
    return Row({"races": f"{'; '.join(notes)} ({exploration.run.seconds:.0f} s)"}, is_expected)


def measure_fixes(project: Path, application: Application, before: Exploration) -> Iterator[Row]:
    for race in application.races or ():
        if race.fix is None:
            continue
        cells: dict[str, object] = {"application": f"{application.name} with {race.fix}"}
        if finding := before.finding_of(race):
            after = replay_with_fix(project, application, race.fix, finding)
            races = judge_races(after, ())
            # A trial that was left out may be the one that showed the race.
            is_expected = races.is_expected and not after.trials_left
            yield Row(cells | {"verdict": after.run.verdict} | races.cells, is_expected)
        else:
            yield Row(cells | {"verdict": "no finding to replay"})
