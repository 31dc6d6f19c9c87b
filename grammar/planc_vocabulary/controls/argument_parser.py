"""Parser and printer for the `--control NAME:SETTING=VALUE,...` argument, which selects a defect to
inject.
"""

import re
from dataclasses import dataclass, replace
from typing import Any

from planc_vocabulary.controls.catalog import CONTROLS
from planc_vocabulary.controls.conditions import conditions_of, label_of

SURVEY = "survey"
"""The name of a healthy run that records which controls are relevant. It applies no defect."""
RECORD = "controls.json"
"""The file in a scenario's folder in which the runtime reports to `planc mutate --controls`."""
ONSETS = ("start", "mark", "fault")

_NUMBER = r"\d{1,9}(?:\.\d{1,9})?"
_FORMS = {
    "delay": (rf"{_NUMBER}m?s", "a duration such as 500ms"),
    "share": (rf"{_NUMBER}%", "a share such as 5%"),
    "fault": (r"[1-9]\d{0,8}", "the number of a fault, from 1"),
    "from": ("|".join(ONSETS), " or ".join(ONSETS)),
    "load": ("yes|no", "yes or no"),
    "operations": (r"\w+\.\w+(?:\+\w+\.\w+)*", "operations such as shop.place+shop.pay"),
    "lines": (r"none|\d{1,9}(?:\+\d{1,9})*", "lines of the plan such as 12+15, or none"),
}


@dataclass(frozen=True, slots=True)
class ControlSettings:
    name: str
    delay: float = 1.0
    """Seconds by which a response is delayed."""
    share: float = 1.0
    """The share of responses that are delayed."""
    fault: int = 1
    """The fault, counted from 1, at which the control starts."""
    onset: str = "fault"
    """The end of the baseline: the start, the first mark or the first fault."""
    load: bool = True
    """Whether the requests of workloads are affected."""
    lines: frozenset[int] | None = None
    """The plan's lines whose calls are affected. None means every call that the plan examines."""
    operations: frozenset[str] = frozenset()
    """Operations, as `CLIENT.NAME`, that are affected whatever their kind."""
    when: str = ""
    """The condition to which the defect is restricted, if there is one."""

    @property
    def label(self) -> str:
        return label_of(self.name, self.when)

    def __str__(self) -> str:
        own, default = self._texts(), ControlSettings(self.name)._texts()
        changed = [f"{key}={text}" for key, text in own.items() if text != default[key]]
        return f"{self.name}:{','.join(changed)}" if changed else self.name

    def _texts(self) -> dict[str, str]:
        lines = "+".join(map(str, sorted(self.lines or ()))) or "none"
        return {
            "when": self.when,
            "delay": f"{_decimal(self.delay * 1000)}ms",
            "share": f"{_decimal(self.share * 100)}%",
            "fault": str(self.fault),
            "from": self.onset,
            "load": "yes" if self.load else "no",
            "operations": "+".join(sorted(self.operations)),
            "lines": "" if self.lines is None else lines,
        }

    def merged(self, other: ControlSettings) -> ControlSettings:
        """Return the settings for one run that is strong enough for both expectations."""
        merged_lines = (
            None if self.lines is None or other.lines is None else self.lines | other.lines
        )
        return replace(
            self,
            delay=max(self.delay, other.delay),
            share=max(self.share, other.share),
            fault=max(self.fault, other.fault),
            onset=max(self.onset, other.onset, key=ONSETS.index),
            load=self.load or other.load,
            lines=merged_lines,
            operations=self.operations | other.operations,
        )


def _decimal(number: float) -> str:
    return f"{number:.6f}".rstrip("0").rstrip(".")


def parse_control(text: str) -> ControlSettings:
    """Parse what `str` of the settings returns. Raises ValueError with a message for the user."""
    name, _, rest = text.partition(":")
    if name not in CONTROLS:
        raise ValueError(f"there is no control `{name}`; the controls are {', '.join(CONTROLS)}")
    conditions, values = conditions_of(name), {}
    allowed = (*CONTROLS[name].settings, *(["when"] if conditions else []))
    forms = _FORMS | {"when": ("|".join(conditions), " or ".join(conditions))}
    if rest:
        for pair in rest.split(","):
            key, _, value = pair.partition("=")
            if key not in allowed:
                known = f"its settings are {', '.join(allowed)}" if allowed else "it has none"
                raise ValueError(f"the control `{name}` has no setting `{key}`; {known}")
            pattern, expected = forms[key]
            if not re.fullmatch(pattern, value):
                raise ValueError(
                    f"`{key}` of the control `{name}` must be {expected}, not `{value}`"
                )
            values["onset" if key == "from" else key] = _value(key, value)
    settings = ControlSettings(name, **values)
    if not 0 < settings.share <= 1:
        raise ValueError(f"`share` of the control `{name}` must be above 0% and at most 100%")
    return settings


def _value(key: str, text: str) -> Any:
    match key:
        case "delay":
            return float(text[:-2]) / 1000 if text.endswith("ms") else float(text[:-1])
        case "share":
            return float(text[:-1]) / 100
        case "fault":
            return int(text)
        case "load":
            return text == "yes"
        case "operations":
            return frozenset(text.split("+"))
        case "lines":
            return frozenset(map(int, re.findall(r"\d+", text)))
    return text
