"""Rules that decide which statements are allowed in each kind of block, with the error for a
misplaced one.

A statement works in any block, unless it has no meaning there. Each message gives that reason.
"""

from dataclasses import dataclass, replace
from typing import Literal

from planc import model as m
from planc.syntax import nodes as n

Kind = Literal["scenario", "timeline", "action"]
Error = tuple[str, str, str]
"""The name of a diagnostic, its message and its help."""


@dataclass(frozen=True, slots=True)
class StatementContext:
    kind: Kind
    timed: bool = False
    """Whether an enclosing block has an end, which `repeat every` requires."""
    length: float | None = None
    """The length of a timeline in seconds, if it is known."""
    block: str = ""
    """The name of the block in messages: run, over, at, together, the fault `x`."""
    schedules: bool = False
    """Whether the block starts with a timeline, so that `at` can count from its start."""
    has_concurrent_rounds: bool = False
    """Whether the innermost loop starts its rounds at once."""

    @property
    def ends(self) -> bool:
        """Whether the enclosing block has an end."""
        return self.timed or self.kind == "timeline"

    def action(self, block: str) -> StatementContext:
        """Return the context inside a block that is timed or concurrent."""
        return StatementContext("action", timed=self.ends, block=block)

    def same(self) -> StatementContext:
        """Return the context inside `for`, `when`, `repeat`, `pick` or `within`."""
        return replace(self, kind="action") if self.kind == "timeline" else self

    def rounds(self, *, together: bool) -> StatementContext:
        """Return the context inside `repeat N times` or `for`."""
        if together:
            return replace(self.action("together"), has_concurrent_rounds=True)
        return replace(self.same(), has_concurrent_rounds=False)


SCENARIO = StatementContext("scenario", block="scenario")


def timeline_context(block: str, length: float | None) -> StatementContext:
    return StatementContext("timeline", timed=True, length=length, block=block, schedules=True)


def shared_context(block: str) -> StatementContext:
    """Return the context of `steps` or a `fault`, whose placement is checked where it is used."""
    return StatementContext("scenario", timed=True, block=block, schedules=True)


def misplaced(node: n.Node, context: StatementContext) -> Error | None:
    """Return the error if the statement is not allowed here."""
    match node:
        case n.Expect(invariant=True, expectation=n.ExpectLevelsOff()):
            message = "`levels off` needs the samples of its loop, so it cannot be an invariant"
            return "misplaced-step", message, "remove `invariant`"
        case n.Expect(expectation=n.ExpectLevelsOff()) if context.has_concurrent_rounds:
            message = "`levels off` compares each round with the next, but these start at once"
            return (
                "misplaced-step",
                message,
                "move it after this loop, and put `repeat N times` around both",
            )
        case n.TitledPart():
            message = "a titled part must stand directly in a scenario, because it has one verdict"
            return "misplaced-step", message, "put the title around the outermost block"
        case n.AfterScenario():
            message = "`after scenario` must stand directly in a scenario, because it always runs"
            help = "move it there; a block can pass a value to it with `set`"
            return "misplaced-step", message, help
        case n.At() if not context.schedules:
            message = "`at` is relative to the start of a run, so it is not allowed here"
            return "at-outside-run", message, _AT_HELP
        case n.Wait() | n.WaitUntil() | n.CallStatement(poll=n.Poll()) if (
            context.kind == "timeline"
        ):
            message = (
                f"cannot wait directly inside `{context.block}`, "
                "whose statements all start together"
            )
            return "misplaced-step", message, "schedule the statement instead: at 5s ..."
        case n.RepeatEvery() if not context.ends:
            return ENDLESS
    if context.kind != "scenario" and (keyword := _exclusive_keyword(node)):
        message = f"`{keyword}` is not allowed inside `{context.block}`, because it must run alone"
        helps = _HELP_IN_TOGETHER if context.block == "together" else _HELP
        return "misplaced-step", message, helps.get(keyword, _move_out_of(context))
    return None


def misplaced_use(use: m.FaultUse, context: StatementContext) -> Error | None:
    """Return the error if the statements of `steps` or a `fault` are not allowed here."""
    if use.place == "scenario" and context.kind != "scenario":
        message = (
            f"`{use.name}` is not allowed inside `{context.block}`, because it has a statement "
            "that must run alone, such as `run`"
        )
        return "misplaced-step", message, _move_out_of(context)
    if use.place == "timeline" and not context.schedules:
        message = f"`{use.name}` has an `at`, which is relative to the start of a run"
        return "at-outside-run", message, _AT_HELP
    return None


def _exclusive_keyword(node: n.Node) -> str:
    """Return the keyword of a statement that cannot run beside others, or an empty string."""
    if isinstance(node, n.For) and node.generated:
        return f"values {node.generated.form}"
    if isinstance(node, n.For) and node.largest:
        return "find largest"
    return _EXCLUSIVE.get(type(node), "")


def _move_out_of(context: StatementContext) -> str:
    return f"put it before or after the {context.block} block"


_EXCLUSIVE: dict[type[n.Node], str] = {
    n.Run: "run",
    n.Over: "over",
    n.Explore: "explore",
    n.ExploreTogether: "explore together",
    n.Play: "play",
}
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
    "find largest": "put `run` inside the loop, so that each value has its own run",
}
_HELP_IN_TOGETHER = _HELP | {
    "run": (
        "replace `together` by the run's own block, whose lines start with the load: "
        "`run a for 5s { stop n1 for 2s }`; `run a, b for 5s` runs two workloads, and "
        "`workload a { nodes EXPRESSION }` in the scenario gives one of them its own nodes"
    ),
    "over": "replace `together` by `over`, whose lines also start at once, or use `wait` for `at`",
}
