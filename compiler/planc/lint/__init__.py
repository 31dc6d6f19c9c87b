"""Linter, which warns about plans that are valid but weak or suspicious.

    models, syntax trees and sources -> selected rules -> suppressions -> diagnostics

Each rule is a module in `rules` with its documentation, examples and check. Rules read the model
and sometimes the source. They never run or import anything that a plan names.
"""

from planc.lint.linter import RuleFailed, lint
from planc.lint.registry import Selection, UnknownRule, all_rules
from planc.lint.rule import Finding, Rule, rule
from planc.lint.rule_inputs import File, Subject
from planc.lint.timeline import StaticTimeline

__all__ = [
    "File",
    "Finding",
    "Rule",
    "RuleFailed",
    "Selection",
    "StaticTimeline",
    "Subject",
    "UnknownRule",
    "all_rules",
    "lint",
    "rule",
]
