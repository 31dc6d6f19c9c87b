"""Comparison of two versions of planc.yaml, which detects weakened or strengthened quality gates,
lint rules and profiles.

An unchanged plan can protect less if the project lowers a gate, disables a lint rule or repeats a
profile less often. The `weaker:` section of planc.yaml accepts such a change with a reason. An
entry applies only to the change that adds it.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from planc import model as m
from planc.config import CONFIG
from planc.config.coverage_catalogue_reader import Catalogue
from planc.source.span import Span
from planc.tools.diff.change import (
    DIFFERENT,
    NEUTRAL,
    STRONGER,
    WEAKER,
    Change,
    Verdict,
    by_set,
    by_size,
)
from planc_host.path_containment import is_below
from planc_vocabulary.run_budget import RunBudget
from planc_vocabulary.severities import SEVERITIES


@dataclass(frozen=True)
class Settings:
    """The contents of planc.yaml with flat keys: `gates.success-rate`, `lint.ignore`,
    `profiles.ci.repeat`.
    """

    values: Mapping[str, Any] = field(default_factory=dict)
    lines: Mapping[str, int] = field(default_factory=dict)
    weaker: Mapping[str, str] = field(default_factory=dict)
    """The settings that were weakened intentionally, each with the reason."""
    catalogue: Catalogue | None = None
    """The rows that plans should cover."""

    @property
    def has_coverage_gate(self) -> bool:
        names = (name for name, value in self.values.items() if value is not None)
        return any(each.endswith("gates.code-coverage") for each in names)

    def span(self, name: str) -> Span:
        line = self.lines.get(name, 1)
        return Span(CONFIG, 0, 0, line, 1, line, 1)


_MINIMUM_GATES = (
    "success-rate",
    "total-success-rate",
    *SEVERITIES,
    "code-coverage",
    "plan-coverage",
    "power",
)
_MAXIMUM_GATES = ("inconclusive-rate", "total-inconclusive-rate", "unavailable-rate", "trend")
_NUMBERS: Mapping[str, Verdict] = {
    **dict.fromkeys(_MINIMUM_GATES, STRONGER),
    **dict.fromkeys(_MAXIMUM_GATES, WEAKER),
    "repeat": STRONGER,
    "stretch": STRONGER,
}
"""The verdict of increasing each numeric setting."""
_EXCUSING = {
    **dict.fromkeys(("success-rate", "total-success-rate", *SEVERITIES), 1),
    **dict.fromkeys(("inconclusive-rate", "total-inconclusive-rate"), 0),
}
"""The gates that excuse the runs which they count, each with the value that excuses none."""
_DEFAULTS = {"backend": "sim", "pytest": "project"}
_STRICTER_WHEN_SET = (*_NUMBERS, "weakening", "catalogue", "profile")
_LISTS: Mapping[str, Verdict] = {"ignore": WEAKER, "select": STRONGER, "plugins": STRONGER}
_NO_VERDICT = ("coverage", "processes", "phases")
"""Settings that change how a run is executed, but not its verdicts."""


def compare(old: Settings, new: Settings) -> Iterator[Change]:
    """Yield the changes between two versions of planc.yaml."""
    for name in sorted({*old.values, *new.values}):
        a, b = old.values.get(name), new.values.get(name)
        if a != b or (name in old.values) != (name in new.values):
            declared = new.weaker.get(name)
            is_new = declared is not None and old.weaker.get(name) != declared
            verdict = _compare_setting(name, old, new)
            allowed = m.Suppression(
                span=new.span(f"weaker.{name}"), rule="weaker", reason=declared or ""
            )
            yield Change(
                verdict,
                "settings",
                f"`{name}`",
                _format_value(name, a),
                _format_value(name, b),
                old.span(name) if a is not None else None,
                new.span(name) if b is not None else None,
                CONFIG,
                allowed=allowed if is_new and verdict in (WEAKER, DIFFERENT) else None,
            )

    yield from _compare_catalogue_rows(old, new)
    for name in sorted(new.weaker):
        if old.weaker.get(name) != new.weaker[name] and not _is_weakened(name, old, new):
            subject = f"`weaker: {name}` of {CONFIG} accepts nothing: the setting is not weaker"
            yield Change(NEUTRAL, "allow", subject, "", f'"{new.weaker[name]}"', None,
                         new.span(f"weaker.{name}"), CONFIG)  # fmt: skip


ROW = "catalogue"
"""`weaker: {catalogue.con-split: REASON}` accepts the removal of a row."""


def _compare_catalogue_rows(old: Settings, new: Settings) -> Iterator[Change]:
    """Yield the removed and added catalogue rows. A removed row no longer has to be covered."""
    before, after = old.catalogue, new.catalogue
    if before is None or after is None:
        return
    for row in dict.fromkeys((*before.lines, *after.lines)):
        spans = [Span(side.file, 0, 0, line, 1, line, 1) if (line := side.lines.get(row)) else None
                 for side in (before, after)]  # fmt: skip
        if all(spans):
            continue
        name, is_removed = f"{ROW}.{row}", spans[1] is None
        reason = new.weaker.get(name)
        declared = m.Suppression(
            span=new.span(f"weaker.{name}"), rule="weaker", reason=reason or ""
        )
        is_new = is_removed and reason is not None and old.weaker.get(name) != reason
        yield Change(WEAKER if is_removed else STRONGER, "covers", "a row of the catalogue",
                     row if is_removed else "", "" if is_removed else row, spans[0], spans[1],
                     after.file, allowed=declared if is_new else None)  # fmt: skip


def _is_weakened(name: str, old: Settings, new: Settings) -> bool:
    if name.startswith(f"{ROW}."):
        row = name.removeprefix(f"{ROW}.")
        existing = [row in side.catalogue.lines if side.catalogue else False for side in (old, new)]
        return existing == [True, False]
    return _compare_setting(name, old, new) in (WEAKER, DIFFERENT)


def _compare_setting(name: str, old: Settings, new: Settings) -> Verdict:
    """Compare the effective values. A profile's setting overrides that of the project."""
    if name.startswith("profiles."):
        prefix = f"profiles.{name.split('.')[1]}."
        was, now = (any(each.startswith(prefix) for each in side.values) for side in (old, new))
        if was != now:
            # Nothing selects a new profile until a command names it.
            is_neutral = name.rpartition(".")[2] in _NO_VERDICT
            return NEUTRAL if is_neutral else STRONGER if now else WEAKER
    verdict = _verdict(name, _effective_value(name, old), _effective_value(name, new))
    return WEAKER if verdict is STRONGER and _excuses_failures(name, old, new) else verdict


def _excuses_failures(name: str, old: Settings, new: Settings) -> bool:
    """Return whether a gate is the first rate, without which every failure fails the run."""
    gates, _, setting = name.rpartition(".")
    if setting not in _EXCUSING or _effective_value(name, new) == _EXCUSING[setting]:
        return False
    earlier = (setting, "success-rate", "total-success-rate")
    return all(_effective_value(f"{gates}.{each}", old) is None for each in earlier)


def _effective_value(name: str, declared: Settings) -> Any:
    if name in declared.values:
        return declared.values[name]
    match name.split("."):
        case ["profiles", _, "gates", gate]:
            return declared.values.get(f"gates.{gate}")
        case ["profiles", _, "repeat" | "stretch"]:
            return 1
        case ["profiles", _, "backend"]:
            return _effective_value("backend", declared)
    return _DEFAULTS.get(name)


def _verdict(name: str, old: Any, new: Any) -> Verdict:
    setting = name.rpartition(".")[2]
    # No gate reads the coverage of a single plan, which is all that `sources` changes.
    if setting in _NO_VERDICT or name.partition(".")[0] == "sources" or old == new:
        return NEUTRAL
    if setting in ("tags", "severity", "changed-since"):
        return DIFFERENT  # It selects other scenarios.
    if name.startswith("budget."):
        return by_size(_budget(setting, old), _budget(setting, new), WEAKER) or NEUTRAL
    if setting in _LISTS:
        return _compare_lists(setting, old or [], new or [])
    if old is None or new is None:
        is_requirement = setting in _STRICTER_WHEN_SET
        return DIFFERENT if not is_requirement else STRONGER if old is None else WEAKER
    if isinstance(old, dict) or isinstance(new, dict):
        return _compare_components(old, new) if setting == "code-coverage" else DIFFERENT
    if setting in _NUMBERS:
        return by_size(old, new, _NUMBERS[setting]) or NEUTRAL
    return DIFFERENT


def _compare_components(old: Any, new: Any) -> Verdict:
    """Compare the shares that two coverage gates require of each folder that either names."""
    before, after = (each if isinstance(each, dict) else {".": each} for each in (old, new))

    def required(shares: Mapping[str, float], folder: str) -> float:
        containing = (each for each in shares if is_below(folder, each, or_same=True))
        return shares.get(max(containing, key=len, default="."), 0.0)

    changes = {each: required(after, each) - required(before, each) for each in before | after}
    # Without its own gate, a folder can fall short as long as the folder around it makes up for it.
    is_merged = any(changes[e] == 0 and before[e] > 0 for e in before.keys() - after.keys())
    if is_merged or min(changes.values()) < 0:
        return WEAKER
    return STRONGER if max(changes.values()) > 0 or after.keys() - before.keys() else NEUTRAL


def _budget(setting: str, value: Any) -> float:
    budget = RunBudget.decode("" if value is None else f"{setting}={value}")
    return float(getattr(budget, setting.replace("-", "_")))


def _compare_lists(setting: str, old: list[str], new: list[str]) -> Verdict:
    if setting == "select" and not (old and new):
        return WEAKER if new else STRONGER  # An empty selection enables all rules.
    return by_set(old, new, _LISTS[setting]) or NEUTRAL


def _format_value(name: str, value: Any) -> str:
    if value is None:
        return ""
    if isinstance(value, list):
        return ", ".join(map(str, value)) or "none"
    if isinstance(value, dict) and value:
        return ", ".join(f"{key}: {_format_value(name, each)}" for key, each in value.items())
    if isinstance(value, bool):
        return str(value).lower()
    if name.rpartition(".")[2] in (*_MINIMUM_GATES, *_MAXIMUM_GATES):
        return f"{value * 100:.6g}%"
    return str(value)
