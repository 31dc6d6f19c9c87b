"""Runner that compiles plans and runs their modules in this process."""

import itertools
import re
import runpy
import shutil
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from tests.support.unforked import run_scenario

from planc import pipeline
from planc.diagnostics import Severity
from planc_runtime.engine.options import Options, Test
from planc_runtime.results.part_verdicts import part_results

HEADER = 'plan "Meaning" { stress off }\nuse "counters.plan"\n'
SHOP_HEADER = HEADER.replace("counters", "shop")
SYSTEM = Path(__file__).with_name("system")


def defects_of(plan: str) -> list[str]:
    return re.findall(r"catches (\w+)", plan)


@dataclass
class Observed:
    """What planc made of a plan."""

    verdict: str = "refused"
    results: set[tuple[int, str]] = field(default_factory=set)
    """Each line with each result that it had."""
    errors: set[int] = field(default_factory=set)
    warnings: set[int] = field(default_factory=set)
    parts: list[str] = field(default_factory=list)
    clean_up: list[str] = field(default_factory=list)
    messages: list[str] = field(default_factory=list)


class Project:
    """A folder with the system, in which each batch of plans replaces the one before."""

    def __init__(self, root: Path, backend: str = "sim") -> None:
        self.root, self.backend = root, backend
        self._numbers = itertools.count()
        shutil.copytree(SYSTEM, root / "plans")
        (root / "planc.yaml").touch()

    def run(self, plans: Sequence[str], *, executes: bool = True) -> Iterator[Observed]:
        """Run the scenario of each plan, with the defect that its `catches` names."""
        for file in [*self.root.glob("plans/case*"), *self.root.glob("generated/test_case*")]:
            file.unlink()
        shutil.rmtree(self.root / "reports", ignore_errors=True)
        # The runtime caches the source map of a module by its path, so no name is used twice.
        files = [self.root / f"plans/case{next(self._numbers)}.plan" for _ in plans]
        for file, text in zip(files, plans, strict=True):
            file.write_text(text)
        compiled = pipeline.compile(files, root=self.root, cache=False)
        if executes:
            pipeline.write(compiled)
        diagnostics = list(compiled.diagnostics)
        for file, text in zip(files, plans, strict=True):
            observed = Observed()
            for each in diagnostics:
                if each.span.path == f"plans/{file.name}":
                    is_error = each.severity is Severity.ERROR
                    (observed.errors if is_error else observed.warnings).add(each.span.line)
                    observed.messages.append(f"{each.span.line}: {each.code} {each.message}")
            if not observed.errors:
                observed.verdict = "compiled"
                if executes:
                    self._execute(file, ",".join(defects_of(text)), observed)
            yield observed

    def _execute(self, file: Path, defects: str, observed: Observed) -> None:
        options = Options(
            self.backend, reports=self.root / "reports", plant=defects or None, verdict_only=True
        )
        try:
            module = runpy.run_path(str(self.root / f"generated/test_{file.stem}.py"))
            (test,) = (value for name, value in module.items() if name.startswith("test_"))
            summary, _ = run_scenario(test.planc_scenario, {}, options, Test("test_case"))
        except Exception as error:
            # A bug in planc is a disagreement like any other, and must not end a long run.
            observed.verdict = f"crashed with {error!r}"
            return
        observed.verdict = summary.verdict.value
        observed.messages.append(summary.because)
        observed.messages += [f"{each.line}: {each.measured}" for each in summary.expectations]
        observed.parts = [each.verdict for each in part_results(summary)]
        observed.clean_up = [each.outcome for each in summary.clean_up]
        results = [(each.line, each.result.value) for each in summary.expectations]
        results += [(each.line, "inconclusive") for each in summary.reasons]
        for place, result in results:
            if place.startswith(f"{file.name}:"):
                observed.results.add((int(place.rpartition(":")[2]), result))
