"""Which trials the earlier hunts of a corpus have passed, so that the next one continues there."""

import hashlib
import json
from collections.abc import Mapping
from dataclasses import dataclass, field

from planc.hunt.scenarios.base_scenario import BaseScenario


@dataclass(frozen=True)
class Progress:
    earlier: Mapping[str, int] = field(default_factory=dict)
    """For each key, the number of the last hunt that passed it, unless a later one has not."""
    results: dict[str, bool] = field(default_factory=dict)
    """For each key that this hunt has tried, whether it passed."""

    def last_passed(self, key: str) -> int:
        """Return 0 for a trial that is new, or that did not pass when it last ran."""
        return self.earlier.get(key, 0)

    def record(self, key: str, *, passed: bool) -> None:
        self.results[key] = passed


def trial_key(base: BaseScenario, *parts: object) -> str:
    """Name a trial for all seeds. A pass no longer counts once the scenario's checks change."""
    checks = [each.text for each in base.notes if each.is_checked]
    described = json.dumps([base.plan, base.title, checks, parts], default=str)
    return hashlib.sha256(described.encode()).hexdigest()[:16]
