"""What a compilation gives: diagnostics, modules, and an index of the tests in them."""

from __future__ import annotations

from planc.pipeline.generated_files import output_path

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from typing import Any

    from planc.cache import Entry
    from planc.config import Config
    from planc.diagnostics import Diagnostic, Diagnostics


class PlanResult:
    """What became of one file: a plan, or a library, whose module has no tests."""

    def __init__(self, path: str, config: Config, entry: Entry) -> None:
        self.path = path
        """Relative to the root, with forward slashes."""
        self.output = output_path(config, path, library=entry.library)
        """Where its module belongs, likewise."""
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
        """The module; None when there are errors, or after a mere check."""
        text = self.value["module"]
        return text if isinstance(text, str) else None

    @property
    def index(self) -> dict[str, Any] | None:
        """The scenarios and their tests, as JSON; None for a library or with errors.

        title, owner, severity, tags, line, module; scenarios: title, test, line, severity, tags,
        covers, catches, clusters, mocks, abilities, timeout, seed, only_on, skip_on, cases (the
        parameters of each test, empty without a table).
        """
        index = self.value["index"]
        return index if isinstance(index, dict) else None

    @property
    def is_library(self) -> bool:
        return self._entry.library

    @property
    def uses(self) -> list[str]:
        """The libraries it was made of, those that they use included."""
        return list(self.value["uses"])

    def diagnostics(self) -> list[Diagnostic]:
        from planc.pipeline.cache_codec import diagnostic_from

        return [] if self.clean else [diagnostic_from(row) for row in self.value["diagnostics"]]


class Result:
    """The results of every file that was asked for, in order of their paths."""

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
        """The plans, and behind them the libraries that they use and nobody had asked for."""
        if self._used is None:
            asked = {plan.path for plan in self.plans}
            used = {path for plan in self.plans for path in plan.uses} - asked
            self._used = [self._build(path) for path in sorted(used)] if self._build else []
        return [*self.plans, *self._used]

    @property
    def clean(self) -> bool:
        """Whether there is nothing at all to tell; known without looking at any diagnostic."""
        return not self._further and all(plan.clean for plan in self.plans)

    @property
    def diagnostics(self) -> Diagnostics:
        """All that was found, of all files, sorted, each once."""
        from planc.diagnostics import Diagnostics

        # An error of `check --on` replaces the warning that says the same without a backend.
        errors = {(each.span, each.message) for each in self._further}
        all_found = (each for plan in self.plans for each in plan.diagnostics())
        found = [each for each in all_found if (each.span, each.message) not in errors]
        return Diagnostics([*self._further, *found])

    @property
    def has_errors(self) -> bool:
        return not self.clean and self.diagnostics.has_errors

    def add(self, diagnostics: Iterable[Diagnostic]) -> None:
        """Add what was found later, for instance while writing."""
        self._further.extend(diagnostics)
