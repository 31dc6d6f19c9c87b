"""Narrowing of a power cut to the files whose loss makes a finding fail."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace

from planc.hunt.syntax_node_helpers import GENERATED
from planc.hunt.trial import FaultScript, Trial
from planc.syntax import nodes as n
from planc.syntax.traversal import substitute, with_fields

_NOT_IN_PATTERN = str.maketrans(dict.fromkeys('"\\{}|[]', "?"))


def necessary_files(
    trial: Trial, files: Sequence[str], fails: Callable[[Trial], bool | None]
) -> tuple[list[str], bool]:
    """Return the files that must be lost, and whether each of them is known to matter.

    `fails` returns None if there is no time for another run.
    """
    kept, size = list(files), max(1, len(files) // 2)
    while len(kept) > 1:
        for chunk in [kept[start : start + size] for start in range(0, len(kept), size)]:
            rest = [each for each in kept if each not in chunk]
            if (result := bool(rest) and fails(losing_only(trial, rest))) is None:
                return kept, False
            kept = rest if result else kept
        if size == 1:
            break
        size //= 2
    return kept, True


def losing_only(trial: Trial, files: Sequence[str]) -> Trial:
    """Return the trial with power cuts that spare all other files."""
    pattern = n.Text(GENERATED, ("|".join(each.translate(_NOT_IN_PATTERN) for each in files),))

    def narrowed(node: n.Node) -> n.Node | None:
        if isinstance(node, n.Fault) and node.kind == "lose_unsynced":
            return with_fields(node, span=GENERATED, pattern=pattern)
        return None

    def each_narrowed(statements: tuple[n.Node, ...]) -> tuple[n.Node, ...]:
        return tuple(narrowed(each) or substitute(each, narrowed) for each in statements)

    schedule = tuple(replace(e, statements=each_narrowed(e.statements)) for e in trial.schedule)
    script = trial.script and FaultScript(*map(each_narrowed, trial.script))
    return replace(trial, schedule=schedule, script=script)
