"""Sampler of grid cells, which compares the verdict of each expectation with the ground truth."""

import random
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path

from .model import Behaviour, Cell, Family
from .runner import run_plan


class Truth(StrEnum):
    BROKEN = "broken"
    """The service breaks the expectation, which must not pass."""
    HEALTHY = "healthy"
    """The service has no defect and the run has enough evidence: the expectation must pass."""
    INTACT = "intact"
    """The expectation holds, but a defect elsewhere may hide that: it must not fail."""


ACCEPTED = {
    Truth.BROKEN: {"failed", "inconclusive"},
    Truth.HEALTHY: {"passed"},
    Truth.INTACT: {"passed", "inconclusive"},
}
SCENARIO = "the scenario as a whole"


@dataclass(frozen=True)
class Comparison:
    cell: str
    expectation: str
    truth: Truth
    result: str
    reason: str

    @property
    def wrong(self) -> bool:
        return self.result not in ACCEPTED[self.truth]

    def __str__(self) -> str:
        return (
            f"{self.cell}: `{self.expectation}` is {self.truth}, but {self.result}: {self.reason}"
        )


def cells(family: Family, behaviour: str, seed: int, shapes: int) -> Iterator[Cell]:
    """Yield a behaviour in some shapes, and one expectation that it breaks in a plan by itself."""
    rng = random.Random(f"{family.name}/{behaviour}/{seed}")
    chosen = _diverse(family.all_shapes(), shapes, rng)
    for shape in chosen:
        yield Cell(family, behaviour, shape, seed)
    broken = family.behaviours[behaviour].breaks.split()
    texts = [text for text, quality in family.rows() if quality in broken or not broken]
    yield Cell(family, behaviour, rng.choice(chosen), seed, only=rng.choice(texts))


def _diverse(shapes: list[dict], count: int, rng: random.Random) -> list[dict]:
    """Draw shapes that differ in as many dimensions as possible: two use each of two values."""
    rng.shuffle(shapes)
    chosen: list[dict] = []
    while shapes and len(chosen) < count:
        shapes.sort(key=lambda shape: sum(len(shape.items() & c.items()) for c in chosen))
        chosen.append(shapes.pop(0))
    return chosen


def compare(cell: Cell, project: Path) -> list[Comparison]:
    """Run a cell. Expectations whose truth is not defined in it are left out."""
    run = run_plan(project, cell.plan(), cell.seed, cell.family.backend, cell.family.files)
    summary, behaviour = run.summary, cell.family.behaviours[cell.behaviour]
    stated = [each for each in summary.expectations if each.kind != "not_serving"]
    reported = stated[-len(cell.rows()) :]
    assert len(reported) == len(cell.rows()), f"{cell}: {summary.verdict}: {summary.because}"
    truths = [_truth(behaviour, quality, run.exposed) for _, quality in cell.rows()]
    found = [
        Comparison(str(cell), text, truth, str(each.result), each.measured)
        for (text, _), truth, each in zip(cell.rows(), truths, reported, strict=True)
        if truth
    ]
    if whole := _truth_of_scenario(truths):
        found.append(Comparison(str(cell), SCENARIO, whole, str(summary.verdict), summary.because))
    return found


def _truth(behaviour: Behaviour, quality: str, exposed: bool) -> Truth | None:
    if quality in behaviour.breaks.split():
        return Truth.BROKEN if exposed or behaviour.provoked else None
    if quality in behaviour.undefined.split():
        return None
    if behaviour.breaks or quality in behaviour.unprovable.split():
        return Truth.INTACT
    return Truth.HEALTHY


def _truth_of_scenario(truths: Sequence[Truth | None]) -> Truth | None:
    for truth in (Truth.BROKEN, None, Truth.INTACT):
        if truth in truths:
            return truth
    return Truth.HEALTHY
