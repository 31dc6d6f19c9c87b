"""Rules that decide which statements are allowed in each kind of block, with the error for a
misplaced one.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Literal

from planc.syntax import nodes as n

Kind = Literal["scenario", "timeline", "action"]


@dataclass(frozen=True, slots=True)
class StatementContext:
    kind: Kind
    timed: bool = False
    """Whether an enclosing block has an end, which `repeat every` requires."""
    length: float | None = None
    """The length of a timeline in seconds, if it is known."""
    block: str = ""
    """The name of the block in messages: run, over, at, together, the fault `x`."""

    @property
    def ends(self) -> bool:
        """Whether the enclosing block has an end."""
        return self.timed or self.kind == "timeline"

    def action(self, block: str) -> StatementContext:
        """Return the context inside a block of actions."""
        return StatementContext("action", timed=self.ends, block=block)

    def same(self) -> StatementContext:
        """Return the context inside `for`, `when` or `repeat`."""
        return replace(self, kind="action") if self.kind == "timeline" else self


SCENARIO = StatementContext("scenario", block="scenario")

_TOP_LEVEL_ONLY: tuple[tuple[type[n.Node], str], ...] = (
    (n.Run, "run"),
    (n.Over, "over"),
    (n.Explore, "explore"),
    (n.ExploreTogether, "explore together"),
    (n.Play, "play"),
)


def misplaced(node: n.Node, context: StatementContext) -> tuple[str, str, str] | None:
    """Return the diagnostic name, message and help if the statement is not allowed here."""
    match node:
        case n.Expect(invariant=True, expectation=n.ExpectLevelsOff()):
            message = "`levels off` needs the samples of its loop, so it cannot be an invariant"
            return "misplaced-step", message, "remove `invariant`"
    if context.kind == "scenario":
        if isinstance(node, n.At):
            return (
                "at-outside-run",
                ("`at` is relative to the start of a run, so it is not allowed here"),
                _AT_HELP,
            )
        return _endless_repeat_error(node, context)
    if context.kind == "timeline" and isinstance(node, n.Wait | n.WaitUntil):
        message = (
            f"cannot wait directly inside `{context.block}`, whose statements all start together"
        )
        return "misplaced-step", message, "schedule the statement instead: at 5s ..."
    if isinstance(node, n.For) and node.largest:
        message = f"`find largest` is not allowed inside `{context.block}`"
        return (
            "misplaced-step",
            message,
            ("put `run` inside the loop, so that each value has its own run"),
        )
    if isinstance(node, n.For) and node.generated:
        message = f"`values {node.generated.form}` is not allowed inside `{context.block}`"
        return "misplaced-step", message, f"put it before or after the {context.block} block"
    if isinstance(node, n.Abort):
        message = f"`abort when` is not allowed inside `{context.block}`"
        return "misplaced-step", message, "put it directly in the scenario, before the block"
    if isinstance(node, n.Let):
        return "misplaced-step", f"`let` is not allowed inside `{context.block}`", _let_help(node)
    for kind, keyword in _TOP_LEVEL_ONLY:
        if isinstance(node, kind):
            help = _HELP.get(keyword, f"put it before or after the {context.block} block")
            return "misplaced-step", f"`{keyword}` is not allowed inside `{context.block}`", help
    if context.kind == "action" and isinstance(node, n.At):
        return "at-outside-run", "`at` is not allowed inside another block of actions", _AT_HELP
    if context.kind == "action" and isinstance(node, n.Always | n.Never):
        keyword = "always" if isinstance(node, n.Always) else "never"
        message = f"`{keyword}` is not allowed inside `{context.block}`"
        return (
            "always-outside-run",
            message,
            ("it applies to a whole run or scenario, so put it directly in one"),
        )
    return _endless_repeat_error(node, context)


def _let_help(node: n.Let) -> str:
    before = "define the value before the block"
    match node.value:
        case n.Call(function=n.Name(id="leader"), arguments=(cluster,)):
            cluster_name = cluster.id if isinstance(cluster, n.Name) else "..."
            loop = f"for {node.name.id} in leaders({cluster_name}) {{ ... }}"
            return f"use `{loop}` to bind the current leader, or {before}"
    return before


def _endless_repeat_error(node: n.Node, context: StatementContext) -> tuple[str, str, str] | None:
    return ENDLESS if isinstance(node, n.RepeatEvery) and not context.ends else None


ENDLESS = (
    "endless-repeat",
    "`repeat every` would never end here",
    "put it inside `run ... for D` or `over D`",
)
_AT_HELP = (
    "put it directly inside `run ... { }` or `over D { }`; to pause between steps, use `wait D`"
)
_HELP = {
    "run": "put it before or after the block; `run a, b for 5s` runs two workloads concurrently",
}
