"""The rows of the suite: families of services, their behaviours, and the cells that they span."""

import itertools
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from string import Template


@dataclass(frozen=True)
class Behaviour:
    """The effect of a behaviour on each quality of its family, as space-separated names.

    A quality that is not named holds. Its expectations must not fail, and where the behaviour
    breaks nothing they must pass.
    """

    breaks: str = ""
    """Expectations about these qualities must not pass, once the service has exposed the defect."""
    undefined: str = ""
    """These qualities depend on the shape, so any verdict on them is accepted."""
    unprovable: str = ""
    """These qualities hold, but no run can prove it: their expectations may be inconclusive."""
    provoked: bool = False
    """True if the run must provoke the defect. Its expectations then never pass."""


@dataclass(frozen=True)
class Family:
    name: str
    plan: str
    """A template with `$behaviour`, `$expectations` and the dimensions of `shapes`."""
    expectations: Mapping[str, Sequence[str]]
    """The expectations, keyed by the quality that they check. They can also name dimensions."""
    behaviours: Mapping[str, Behaviour]
    shapes: Mapping[str, Sequence[object]]
    """The values of each dimension. Every combination is a shape."""
    backend: str = "sim"
    files: Mapping[str, str] = field(default_factory=dict)
    """Further files that the plan needs, by name."""

    def all_shapes(self) -> list[dict[str, object]]:
        rows = itertools.product(*self.shapes.values())
        return [dict(zip(self.shapes, row, strict=True)) for row in rows]

    def rows(self) -> Iterator[tuple[str, str]]:
        """Yield each expectation with its quality."""
        for quality, texts in self.expectations.items():
            for text in texts:
                yield text, quality


@dataclass(frozen=True)
class Cell:
    """One run: a behaviour in a shape, with a seed."""

    family: Family
    behaviour: str
    shape: Mapping[str, object]
    seed: int
    only: str | None = None
    """The one expectation of the plan, or None for all. One must not rely on another's reads."""

    def rows(self) -> list[tuple[str, str]]:
        rows = [row for row in self.family.rows() if self.only in (None, row[0])]
        return [(Template(text).substitute(self.shape), quality) for text, quality in rows]

    def plan(self) -> str:
        expectations = "\n  ".join(f"expect {text}" for text, _ in self.rows())
        return Template(self.family.plan).substitute(
            self.shape, behaviour=self.behaviour, expectations=expectations
        )

    def __str__(self) -> str:
        shape = " ".join("; ".join(f"{k}={v}" for k, v in self.shape.items()).split())
        alone = " (alone)" if self.only else ""
        return f"{self.family.name}/{self.behaviour}{alone} [{shape}] seed {self.seed}"
