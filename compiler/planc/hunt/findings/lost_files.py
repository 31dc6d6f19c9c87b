"""Narrowing of a power cut to the files whose loss is enough to make a finding fail."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

from planc.hunt.plans.syntax_node_helpers import GENERATED
from planc.hunt.trials.trial import FaultScript, Trial
from planc.syntax import nodes as n
from planc.syntax.printer.generated_nodes import text
from planc.syntax.traversal import substitute, with_fields
from planc_vocabulary.faults import POWER_CUTS
from planc_vocabulary.rolled_back import RolledBack, describe_changes, pattern_for

_NOT_IN_STRING = str.maketrans(dict.fromkeys('"\\{}\n', "?"))


def describe_lost_files(
    trial: Trial, changes: Sequence[RolledBack], fails: Callable[[Trial], bool]
) -> str:
    """Return a sentence about the changes that a failed trial has rolled back.

    The finding keeps its whole power cut, because a fix may give the files other names.
    """
    if fails(_with_power_cuts(trial, kind="crash", pattern=None, amount=None)):
        return "It also fails with a crash in place of the power cut."
    files = list(dict.fromkeys(each.path for each in changes))
    kept = fewest(files, lambda some: fails(_losing_only(trial, some)))
    described = describe_changes([*dict.fromkeys(e for e in changes if e.path in kept)])
    if kept == files:
        return f"The power cut rolled back {described}."
    return f"Of {len(files)} files with unsynced changes, it is enough to lose {described}."


def fewest[T](items: Sequence[T], fails: Callable[[Sequence[T]], bool]) -> list[T]:
    """Remove chunks of decreasing size, as delta debugging does."""
    kept, size = list(items), len(items)
    while size > 1:
        size = -(-size // 2)
        for chunk in [kept[start : start + size] for start in range(0, len(kept), size)]:
            rest = [each for each in kept if each not in chunk]
            kept = rest if rest and fails(rest) else kept
    return kept


def _losing_only(trial: Trial, files: Sequence[str]) -> Trial:
    pattern = pattern_for(files).translate(_NOT_IN_STRING)
    return _with_power_cuts(trial, pattern=text(pattern))


def _with_power_cuts(trial: Trial, **changes: Any) -> Trial:
    def changed(node: n.Node) -> n.Node | None:
        is_power_cut = isinstance(node, n.Fault) and node.kind in POWER_CUTS
        return with_fields(node, span=GENERATED, **changes) if is_power_cut else None

    def all_changed(statements: tuple[n.Node, ...]) -> tuple[n.Node, ...]:
        return tuple(changed(each) or substitute(each, changed) for each in statements)

    schedule = tuple(replace(e, statements=all_changed(e.statements)) for e in trial.schedule)
    script = None if trial.script is None else FaultScript(*map(all_changed, trial.script))
    return replace(trial, schedule=schedule, script=script)
