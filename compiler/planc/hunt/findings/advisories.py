"""The rule that separates an advisory, which a team may accept, from a finding.

A failure is an advisory if it needs a fault that the plan does not tolerate, or if it is one of a
few trade-offs. Whatever these rules do not recognize is a finding.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from planc.hunt.findings.trade_offs import trade_off_of
from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.scenarios.fault_model import FaultModel
from planc.hunt.scenarios.unclaimed_faults import (
    UnclaimedFault,
    injected_unclaimed,
    scheduled_unclaimed,
)
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_result import TrialResult, TrialViolation
from planc.syntax import nodes as n
from planc.vocabulary.advisories import AdvisoryKind


@dataclass(frozen=True)
class Advisory:
    kind: AdvisoryKind
    accepted: str = ""
    """The reason that the user's `allow` gives, or "" without one."""
    plan: str = field(default="", compare=False)
    """The file in which an `allow` accepts it."""
    promises: tuple[str, ...] = field(default=(), compare=False)
    """The edits that make it a finding. A trade-off has none."""

    @property
    def name(self) -> str:
        return self.kind.value

    @property
    def description(self) -> str:
        return self.kind.description

    @property
    def accept_line(self) -> str:
        return f'allow {self.name} "why this is acceptable"'

    def advice(self) -> list[str]:
        """Return a line for each of the user's two choices."""
        if self.accepted:
            return []
        accept = f"to accept it, add `{self.accept_line}` to {self.plan}"
        if not self.promises:
            return [accept, "to fail the hunt on it, use `--strict`"]
        return [accept, f"to make it a finding, add {', and '.join(self.promises)}"]


def advisory_of(trial: Trial, result: TrialResult, violation: TrialViolation) -> Advisory | None:
    """Return the advisory that a violation is, or None if it breaks a promise of the plan.

    Of the rounds that shared a cluster, only the one that failed counts.
    """
    rounds = (*trial.earlier, trial)
    reached = rounds[: result.failed_round + 1] if result.rounds else rounds
    faults = injected_unclaimed(reached[-1], result, violation)
    trade_off = trade_off_of(reached[-1], result, violation)
    return _advisory(trial.base, faults, trade_off)


def accepted_advisory(trial: Trial) -> Advisory | None:
    """Return the accepted advisory that every failure of a trial would be, if there is one."""
    advisory = _advisory(trial.base, scheduled_unclaimed(trial), None)
    return advisory if advisory and advisory.accepted else None


def _advisory(
    base: BaseScenario, faults: Sequence[UnclaimedFault], trade_off: AdvisoryKind | None
) -> Advisory | None:
    """Name a failure after its most specific need. To accept any of its needs accepts it."""
    needs = {each.advisory for each in faults} | {trade_off}
    kinds = [each for each in AdvisoryKind if each in needs]
    if not kinds:
        return None
    reasons = dict(base.accepted_advisories)
    kind = next((each for each in kinds if each in reasons), kinds[0])
    promises = () if trade_off else tuple(_promises(base, faults))
    return Advisory(kind, reasons.get(kind, ""), base.plan, promises)


def _promises(base: BaseScenario, faults: Sequence[UnclaimedFault]) -> Iterator[str]:
    """Yield the `tolerates` lines, each with its place, under which a hunt injects these faults."""
    models: dict[str, FaultModel] = {each.model.cluster: each.model for each in faults}
    for cluster, model in models.items():
        own = [each for each in faults if each.model.cluster == cluster]
        line = model.tolerates_line({each.kind for each in own}, max(each.down for each in own))
        if not model.declared_at:
            is_local = any(isinstance(e, n.Cluster) and e.name.id == cluster for e in base.settings)
            move = f", and move `cluster {cluster}` out of its scenario" if is_local else ""
            yield f"`extend {cluster} {{ {line} }}` to {base.plan}{move}"
        for location in model.declared_at:
            yield f"`{line}` to the service at {location}"
