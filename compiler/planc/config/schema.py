"""What planc.yaml may hold, as data: settings, profiles of runs, gates."""

from __future__ import annotations

from typing import Annotated, Any

from pydantic import AfterValidator, BaseModel, ConfigDict, Field

from planc.config.percentages import Share
from planc_vocabulary import limits
from planc_vocabulary.severities import SEVERITIES


def _hyphens(name: str) -> str:
    return name.replace("_", "-")


class Section(BaseModel):
    """Unknown words are mistakes; nothing is converted silently."""

    model_config = ConfigDict(
        extra="forbid", strict=True, alias_generator=_hyphens, frozen=True, validate_by_name=False
    )


def _inside(text: str) -> str:
    parts = text.replace("\\", "/").split("/")
    absolute = text.startswith(("/", "\\")) or ":" in parts[0]
    if absolute or ".." in parts or not text.strip("./ "):
        raise ValueError("must be a folder below the project's root, such as `plans`")
    return "/".join(part for part in parts if part not in ("", "."))


def _word(text: str) -> str:
    if not text.strip():
        raise ValueError("is empty")
    return text


def _removed_path(text: str) -> str:
    try:
        return _inside(text)
    except ValueError as error:
        wanted = "must be a plan that is gone, or a folder of plans, such as `plans/old.plan`"
        raise ValueError(wanted) from error


def _severity(text: str) -> str:
    if text not in SEVERITIES:
        raise ValueError(f"must be one of {', '.join(SEVERITIES)}")
    return text


Severity = Annotated[str, AfterValidator(_severity)]
Folder = Annotated[str, AfterValidator(_inside)]
NonEmptyString = Annotated[str, AfterValidator(_word)]
Removed = Annotated[str, AfterValidator(_removed_path)]


class Gates(Section):
    """What a run must reach; None: not asked for. Rates are shares of scenarios that ran."""

    success_rate: Share | None = None
    """At least: passed, of all that were not skipped, and of the runs of each scenario."""
    total_success_rate: Share | None = None
    """The same of all together, whatever a single scenario does."""
    inconclusive_rate: Share | None = None
    """At most: inconclusive, of all that were not skipped, and of the runs of each scenario."""
    total_inconclusive_rate: Share | None = None
    unavailable_rate: Share | None = None
    """At most: skipped for a missing program or capability, of all that the plans do not skip."""
    code_coverage: Share | None = None
    """At least: lines of the nodes' code."""
    plan_coverage: Share | None = None
    """At least: rows whose scenarios all passed."""
    critical: Share | None = None
    """At least: passed, of the runs of critical scenarios; `high`, `medium`, `low` alike."""
    high: Share | None = None
    medium: Share | None = None
    low: Share | None = None
    power: Share | None = None
    """At least: invented violations that each expectation on a history would have noticed."""
    trend: Share | None = None
    """At most: what the last runs measured is worse than before."""
    weakening: NonEmptyString | None = None
    """The git ref at which no plan may have been stronger."""

    def over(self, general: Gates) -> Gates:
        """Return these gates, and the general ones where these say nothing."""
        values = {name: getattr(self, name) for name in self.model_fields_set}
        return general.model_copy(update=values)


class Profile(Section):
    """How a run is done: each is what the option of `planc run` of that name would say."""

    backend: NonEmptyString | None = None
    repeat: Annotated[int, Field(ge=1, le=limits.RUNS.most)] | None = None
    processes: Annotated[int, Field(ge=1, le=limits.PROCESSES.most)] | None = None
    seed: Annotated[int, Field(ge=0)] | None = None
    tags: NonEmptyString | None = None
    """pytest's -m."""
    phases: Annotated[list[NonEmptyString], Field(min_length=1)] | None = None
    """Expressions over tags, in the order in which what they select is run."""
    severity: Severity | None = None
    """At least."""
    changed_since: NonEmptyString | None = None
    """The git ref from which on what has changed is tested."""
    coverage: bool | None = None
    stretch: Annotated[float, Field(ge=1, le=limits.STRETCH.most, strict=False)] | None = None
    """The factor for the length of `run` and `over` blocks and for scenario timeouts."""
    gates: Gates = Gates()


class RunSettings(Section):
    profiles: dict[NonEmptyString, Profile] = Field(default_factory=dict)
    gates: Gates = Gates()
    catalogue: Folder | None = None


class Lint(Section):
    """Which rules `planc lint` asks; names are checked where the rules are known."""

    select: list[NonEmptyString] = Field(default_factory=list)
    """Only these; all when there are none."""
    ignore: list[NonEmptyString] = Field(default_factory=list)
    plugins: list[NonEmptyString] = Field(default_factory=list)
    """Entry points of installed packages whose rules are wanted, too."""


class HuntSettings(Section):
    """What `planc hunt` may do; names of faults are checked where they are known."""

    faults: list[NonEmptyString] = Field(default_factory=list)
    """Only these; where there are none, what plans show that services bear."""
    without: list[NonEmptyString] = Field(default_factory=list)
    down: Annotated[int, Field(ge=0, le=1000)] | None = None
    """How many nodes of a cluster at the same time, at most."""
    vary: dict[NonEmptyString, NonEmptyString] = Field(default_factory=dict)
    """Parameters of services, or `nodes`, each with a range such as `1..64`."""


class File(RunSettings):
    plans: Folder = "plans"
    generated: Folder = "generated"
    reports: Folder = "reports"
    backend: NonEmptyString = "sim"
    backends: dict[NonEmptyString, dict[str, Any]] = Field(default_factory=dict)
    lint: Lint = Lint()
    hunt: HuntSettings = HuntSettings()
    removed: dict[Removed, NonEmptyString] = Field(default_factory=dict)
    """Plans, or folders of plans, that are gone, and why that is no loss."""
    weaker: dict[NonEmptyString, NonEmptyString] = Field(default_factory=dict)
    """Settings that ask less than they did, and why: for `planc diff`."""
