"""Pydantic schema of planc.yaml: project settings, run profiles and pass/fail thresholds."""

import posixpath
from typing import Annotated, Any, Literal

from pydantic import AfterValidator, BaseModel, BeforeValidator, ConfigDict, Field

from planc.config.percentage_type import Share, parse_share
from planc_vocabulary import limits, run_budget
from planc_vocabulary.severities import SEVERITIES
lazy from planc_vocabulary.compose_files import HOST_ACCESSES


def _hyphens(name: str) -> str:
    return name.replace("_", "-")


class Section(BaseModel):
    """Base class that rejects unknown keys and does not coerce types."""

    model_config = ConfigDict(
        extra="forbid",
        strict=True,
        alias_generator=_hyphens,
        frozen=True,
        validate_by_name=False,
        # A command uses few of the sections, so each is compiled on first use.
        defer_build=True,
    )


def _validate_project_folder(text: str) -> str:
    parts = text.replace("\\", "/").split("/")
    absolute = text.startswith(("/", "\\")) or ":" in parts[0]
    if absolute or ".." in parts or not text.strip("./ "):
        raise ValueError("must be a directory under the project root, such as `plans`")
    return "/".join(part for part in parts if part not in ("", "."))


def _word(text: str) -> str:
    if not text.strip():
        raise ValueError("is empty")
    return text


def _removed_path(text: str) -> str:
    try:
        return _validate_project_folder(text)
    except ValueError as error:
        message = "must be a deleted plan or plan directory, such as `plans/old.plan`"
        raise ValueError(message) from error


def _severity(text: str) -> str:
    if text not in SEVERITIES:
        raise ValueError(f"must be one of {', '.join(SEVERITIES)}")
    return text


def _host_access(text: str) -> str:
    if text not in HOST_ACCESSES:
        raise ValueError(f"must be one of {', '.join(HOST_ACCESSES)}")
    return text


def _share_by_component(value: Any) -> float | dict[str, float] | None:
    if not isinstance(value, dict):
        return None if value is None else parse_share(value)
    if not value:
        raise ValueError("is empty; write a percentage, or one for each folder: `src/core: 90%`")
    shares: dict[str, float] = {}
    errors = []
    for name, share in value.items():
        folder = posixpath.normpath(str(name).replace("\\", "/"))
        if folder.startswith("/") or "*" in folder:
            errors.append(f"`{name}` is not a relative folder; write `.` for all other files")
        elif folder in shares:
            errors.append(f"`{folder}` appears twice; keep only one")
        try:
            shares[folder] = parse_share(share)
        except ValueError as error:
            errors.append(f"for `{name}`, {error}")
    if errors:
        raise ValueError(". Also, ".join(errors))
    return shares


def _source_path(text: str) -> str:
    if not text.strip() or text.startswith(("/", "\\")) or "*" in text:
        raise ValueError("must be a folder or a file relative to planc.yaml, such as `src/orders`")
    return text


SourcePath = Annotated[str, AfterValidator(_source_path)]
Severity = Annotated[str, AfterValidator(_severity)]
Folder = Annotated[str, AfterValidator(_validate_project_folder)]
NonEmptyString = Annotated[str, AfterValidator(_word)]
Removed = Annotated[str, AfterValidator(_removed_path)]


class Gates(Section):
    """Thresholds that a run must meet. None disables a gate."""

    success_rate: Share | None = None
    """Minimum fraction that passed, among all runs that took place and for each scenario."""
    total_success_rate: Share | None = None
    """The same minimum, applied only to the total."""
    inconclusive_rate: Share | None = None
    """Maximum inconclusive fraction, among all runs that took place and for each scenario."""
    total_inconclusive_rate: Share | None = None
    unavailable_rate: Share | None = None
    """Maximum fraction skipped for a missing program or capability, excluding skips by the plan."""
    code_coverage: Annotated[Any, BeforeValidator(_share_by_component)] = None
    """Minimum line coverage of the source tree, or a mapping with that of each component."""
    plan_coverage: Share | None = None
    """Minimum fraction of catalogue rows whose scenarios all passed."""
    critical: Share | None = None
    """Minimum pass rate of critical scenarios. `high`, `medium` and `low` work the same way."""
    high: Share | None = None
    medium: Share | None = None
    low: Share | None = None
    power: Share | None = None
    """Minimum fraction of injected anomalies that each history expectation detects."""
    trend: Share | None = None
    """Maximum regression of the latest runs relative to earlier ones."""
    weakening: NonEmptyString | None = None
    """The git ref relative to which no plan may be weaker."""

    def over(self, general: Gates) -> Gates:
        """Return `general` with the gates that this object sets overridden."""
        values = {name: getattr(self, name) for name in self.model_fields_set}
        return general.model_copy(update=values)


class Profile(Section):
    """Named defaults for the `planc run` options of the same names."""

    backend: NonEmptyString | None = None
    repeat: Annotated[int, Field(ge=1, le=limits.RUNS.most)] | None = None
    processes: Annotated[int, Field(ge=1, le=limits.PROCESSES.most)] | None = None
    seed: Annotated[int, Field(ge=0)] | None = None
    tags: NonEmptyString | None = None
    """A pytest `-m` expression."""
    phases: Annotated[list[NonEmptyString], Field(min_length=1)] | None = None
    """Tag expressions, in the order in which their scenarios run."""
    severity: Severity | None = None
    """The minimum severity."""
    changed_since: NonEmptyString | None = None
    """Run only the scenarios affected by changes since this git ref."""
    coverage: bool | None = None
    stretch: Annotated[float, Field(ge=1, le=limits.STRETCH.most, strict=False)] | None = None
    """The factor for the length of `run` and `over` blocks and for scenario timeouts."""
    gates: Gates = Gates()


class RunSettings(Section):
    profiles: dict[NonEmptyString, Profile] = Field(default_factory=dict)
    gates: Gates = Gates()
    catalogue: Folder | None = None


class Lint(Section):
    """Rule selection for `planc lint`. The linter validates the names."""

    select: list[NonEmptyString] = Field(default_factory=list)
    """The rules to run. An empty list selects all rules."""
    ignore: list[NonEmptyString] = Field(default_factory=list)
    plugins: list[NonEmptyString] = Field(default_factory=list)
    """Entry points of installed packages that provide more rules."""


class HuntSettings(Section):
    """Limits for `planc hunt`. The hunt validates the fault names."""

    faults: list[NonEmptyString] = Field(default_factory=list)
    """The faults to inject. The default is the faults that plans show each service tolerates."""
    without: list[NonEmptyString] = Field(default_factory=list)
    down: Annotated[int, Field(ge=0, le=1000)] | None = None
    """The maximum number of a cluster's nodes that are down at once."""
    vary: dict[NonEmptyString, NonEmptyString] = Field(default_factory=dict)
    """Service parameters or `nodes`, each with a range such as `1..64`."""


def _budget_amount(value: Any) -> float | str:
    # YAML reads `off` as false.
    if value is False or value == run_budget.OFF:
        return run_budget.OFF
    if isinstance(value, bool) or not isinstance(value, (int, float)) or not 0 < value < 1e18:
        raise ValueError("must be a positive number, or `off`")
    return value


BudgetAmount = Annotated[Any, AfterValidator(_budget_amount)]


class BudgetSettings(Section):
    """The budget of each simulated run. `RunBudget` has the defaults."""

    events: BudgetAmount = None
    cpu_seconds: BudgetAmount = None
    memory_mib: BudgetAmount = None


class ComposeSettings(Section):
    allow: list[Annotated[str, AfterValidator(_host_access)]] = Field(default_factory=list)
    """The kinds of access to the host that Compose services may have."""


class File(RunSettings):
    plans: Folder = "plans"
    generated: Folder = "generated"
    reports: Folder = "reports"
    backend: NonEmptyString = "sim"
    pytest: Literal["project", "isolated"] = "project"
    backends: dict[NonEmptyString, dict[str, Any]] = Field(default_factory=dict)
    lint: Lint = Field(default_factory=Lint)
    hunt: HuntSettings = Field(default_factory=HuntSettings)
    budget: BudgetSettings = Field(default_factory=BudgetSettings)
    compose: ComposeSettings = Field(default_factory=ComposeSettings)
    sources: dict[NonEmptyString, list[SourcePath]] = Field(default_factory=dict)
    """The folders and files of each service, for the code coverage of single plans."""
    removed: dict[Removed, NonEmptyString] = Field(default_factory=dict)
    """Deleted plans or plan directories, each with the reason for deleting it."""
    weaker: dict[NonEmptyString, NonEmptyString] = Field(default_factory=dict)
    """Weakened settings, each with a reason that `planc diff` accepts."""
