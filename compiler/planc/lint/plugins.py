"""Loader for lint rules from plug-ins.

A package registers rules in the entry point group `planc.lint_rules`. A project opts in to an entry
point by name in planc.yaml (`lint: {plugins: [NAME]}`). No other package is imported, and nothing
that a plan names is imported.
"""

from collections.abc import Iterable, Sequence
from importlib.metadata import EntryPoint, entry_points

from planc.diagnostics import did_you_mean
from planc.lint.registry import all_rules
from planc.lint.rule import Rule

GROUP = "planc.lint_rules"


class PluginError(Exception):
    def __init__(self, message: str, help: str = "") -> None:
        super().__init__(message)
        self.message = message
        self.help = help


def load_plugin_rules(names: Sequence[str]) -> tuple[Rule, ...]:
    """Load the rules of these entry points. Raises PluginError."""
    if not names:
        return ()
    points = {point.name: point for point in entry_points(group=GROUP)}
    found: dict[str, Rule] = {}
    for name in names:
        if name not in points:
            raise PluginError(
                f"planc.yaml lists the lint plug-in `{name}`, which no installed package provides",
                did_you_mean(name, points)
                or f"packages provide lint rules as entry points in the group `{GROUP}`",
            )
        for rule in _rules(points[name]):
            if rule.name in found or rule.name in all_rules():
                raise PluginError(
                    f"`{name}` provides a rule `{rule.name}`, but that name is already in use"
                )
            found[rule.name] = rule
    return tuple(found.values())


def _rules(point: EntryPoint) -> list[Rule]:
    """Return the rule, or the rules, that an entry point names."""
    try:
        value = point.load()
    except Exception as error:
        raise PluginError(
            f"the lint rules `{point.name}` cannot be loaded: {type(error).__name__}: {error}",
            f"the entry point refers to `{point.value}`",
        ) from error
    rules = list(value) if isinstance(value, Iterable) else [value]
    if not all(isinstance(each, Rule) for each in rules):
        raise PluginError(
            f"`{point.value}` is not a lint rule",
            "an entry point must refer to the result of `planc.lint.rule(...)`, or to a list of "
            "them",
        )
    return rules
