"""The budget of a simulated run, and its encoding in the environment of the run's process."""

import math
from collections.abc import Mapping
from dataclasses import dataclass, fields

VARIABLE = "PLANC_BUDGET"
"""Holds the `budget` settings of planc.yaml, such as `events=5000000,cpu-seconds=off`."""
OFF = "off"


@dataclass(frozen=True, slots=True)
class RunBudget:
    """The amounts by which the nodes of a run may exceed their allowance. Infinity is no limit."""

    events: float = 1_000_000
    cpu_seconds: float = 20.0
    memory_mib: float = 2048.0

    @classmethod
    def decode(cls, text: str) -> RunBudget:
        """Parse the value of the variable. Raises ValueError if it is malformed."""
        names = {field.name.replace("_", "-"): field.name for field in fields(cls)}
        values = {}
        for setting in filter(None, text.replace(" ", "").split(",")):
            name, _, value = setting.partition("=")
            amount = math.inf if value == OFF else float(value)
            if name not in names or not amount > 0:
                raise ValueError(setting)
            values[names[name]] = amount
        return cls(**values)


def variables(settings: Mapping[str, object]) -> dict[str, str]:
    """Return the environment for the `budget` of planc.yaml. YAML reads `off` as false."""
    text = ",".join(f"{name}={value or OFF}" for name, value in settings.items())
    return {VARIABLE: text} if text else {}
