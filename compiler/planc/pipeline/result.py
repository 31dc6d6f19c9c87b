"""Result types of a compilation: diagnostics, modules and the scenario index."""

lazy from collections.abc import Callable, Iterable
lazy from typing import Any

from planc.pipeline.module_paths import output_path
from planc_host.bundled_libraries import is_bundled
lazy from planc.cache import CacheEntry
lazy from planc.config import Config
lazy from planc.diagnostics import Diagnostic, Diagnostics
lazy from planc.pipeline.cache_codec import diagnostic_from


class PlanResult:
    """The result for one plan or library. A library's module has no tests."""

    def __init__(self, path: str, config: Config, entry: CacheEntry) -> None:
        self.path = path
        """Relative to the root, with forward slashes."""
        self.output = output_path(config, path, library=entry.library)
        """The path of its generated module, in the same form."""
        self.clean = entry.clean
        self._entry = entry
        self._value: dict[str, Any] | None = None

    @property
    def value(self) -> dict[str, Any]:
        if self._value is None:
            self._value = self._entry.value()
        return self._value

    @property
    def text(self) -> str | None:
        """The module's source, or None if there are errors or the plan was only checked."""
        text = self.value["module"]
        return text if isinstance(text, str) else None

    @property
    def index(self) -> dict[str, Any] | None:
        """The scenario index as JSON, or None for a library or a plan with errors.

        `planc.pipeline.scenario_index` defines its keys.
        """
        index = self.value["index"]
        return index if isinstance(index, dict) else None

    @property
    def is_library(self) -> bool:
        return self._entry.library

    @property
    def uses(self) -> list[str]:
        """The paths of its transitive libraries."""
        return list(self.value["uses"])

    def diagnostics(self) -> list[Diagnostic]:
        return [] if self.clean else [diagnostic_from(row) for row in self.value["diagnostics"]]


class Result:
    """The results for all requested files, sorted by path."""

    def __init__(
        self,
        root: str,
        config: Config,
        plans: list[PlanResult],
        further: Iterable[Diagnostic] = (),
        build: Callable[[str], PlanResult] | None = None,
    ) -> None:
        self.root = root
        self.config = config
        self.plans = plans
        self._build = build
        self._used: list[PlanResult] | None = None
        self._further = list(further)

    @property
    def modules(self) -> list[PlanResult]:
        """The requested files, followed by the other libraries of the project that they use."""
        if self._used is None:
            requested = {plan.path for plan in self.plans}
            used = {*plan.uses for plan in self.plans} - requested
            used = {path for path in used if not is_bundled(path)}
            self._used = [self._build(path) for path in sorted(used)] if self._build else []
        return [*self.plans, *self._used]

    @property
    def clean(self) -> bool:
        """Whether there are no diagnostics. This does not decode the cache entries."""
        return not self._further and all(plan.clean for plan in self.plans)

    @property
    def diagnostics(self) -> Diagnostics:
        """The diagnostics of all files, sorted and without duplicates."""
        # An error from `check --on` replaces the identical backend-independent warning.
        errors = {(each.span, each.message) for each in self._further}
        all_found = (each for plan in self.plans for each in plan.diagnostics())
        found = [each for each in all_found if (each.span, each.message) not in errors]
        return Diagnostics([*self._further, *found])

    @property
    def has_errors(self) -> bool:
        return not self.clean and self.diagnostics.has_errors

    def add(self, diagnostics: Iterable[Diagnostic]) -> None:
        """Add diagnostics that arise later, such as write errors."""
        self._further.extend(diagnostics)
