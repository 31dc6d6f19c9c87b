"""Executor of the `play` statement, which runs SQL interleavings to detect isolation anomalies."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from planc_runtime.clients.connect import transport_class
from planc_runtime.clients.errors import NoResponse, NotSent
from planc_runtime.clients.spec import ClientSpec, Endpoint, Statement
from planc_runtime.clients.sql.driver import Rows, SqlError
from planc_runtime.clients.sql.interleaving_executor import Sessions, SessionStep
from planc_runtime.clients.sql.transport import SqlTransport
from planc_runtime.engine.clients.factory import statement
from planc_runtime.engine.nodes.template_rendering import plain, render_template
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.errors import CannotRun, StepFailed
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.plan.declarations.entities import Interleaving, Schedule

BLOCK_TIMEOUTS = (0.1, 0.4, 1.6)
"""Seconds after which a step is assumed to be blocked by another session.

On a busy host it may only be slow, so an unexpected result is retried with the next timeout.
"""
_SHOWN = 40


async def play(
    schedule: Schedule,
    spec: ClientSpec,
    endpoint: Endpoint,
    context: EvalContext,
    *,
    level: Any = None,
    showing: Any = None,
) -> Verdict:
    """Play every interleaving. Exactly those named in `showing` must show their anomaly."""
    scope = context.scope()
    if level is not None:
        spec = replace(spec, isolation=render_template(level, scope))
    wanted = [] if showing is None else list(plain(showing, scope))
    titles = [each.title for each in schedule.interleavings]
    if unknown := [each for each in wanted if each not in titles]:
        raise CannotRun(
            f"schedule {schedule.name!r} has no {unknown[0]!r}", help=f"it has {', '.join(titles)}"
        )
    player = _Player(spec, endpoint, context)
    shown, evidence, steps = [], [], {}
    for each in schedule.interleavings:
        for block_timeout in BLOCK_TIMEOUTS:
            happened, turns = await player.play(each, block_timeout)
            if happened == (each.title in wanted):
                break
        else:
            status_text = "happened" if happened else "did not happen"
            evidence += [f'"{each.title}" {status_text}:', *map(SessionStep.describe, turns)]
        shown += [each.title] if happened else []
        steps[each.title] = [_turn_data(turn) for turn in turns]
    return Verdict(
        Result.FAILED if evidence else Result.PASSED,
        f"{_listed(shown)} happened{_at(spec)}",
        f"{_listed(wanted)} happens",
        evidence[:_SHOWN],
        {"shown": shown, "steps": steps},
    )


class _Player:
    def __init__(self, spec: ClientSpec, endpoint: Endpoint, context: EvalContext) -> None:
        self._spec = spec
        self._endpoint = endpoint
        self._scope = context.scope()

    async def play(
        self, each: Interleaving, block_timeout: float
    ) -> tuple[bool, list[SessionStep]]:
        """Return whether the anomaly happened, and the result of every step."""
        given = [SessionStep("given", self._statement(query)) for query in each.given]
        await self._take(given, self._spec.timeout)
        if failed := next((turn for turn in given if turn.value is None), None):
            raise StepFailed(f'"{each.title}" cannot begin: {failed.describe()}')
        turns = [SessionStep(turn.session, self._statement(turn.query)) for turn in each.turns]
        await self._take(turns, block_timeout)
        for turn in turns:
            if isinstance(turn.answer, SqlError) and turn.answer.lasting:
                raise StepFailed(f'"{each.title}" cannot be played: {turn.describe()}')
        wanted = [plain(turn.returns, self._scope) for turn in each.turns]
        pairs = list(zip(turns, wanted, strict=True))
        for turn, value in pairs:
            if not _could_return(turn, value):
                raise StepFailed(
                    f'"{each.title}" cannot be played: {turn.describe()} can never return {value}',
                    help="`returns` takes rows with a value for each column, as in [[1, 2]], "
                    "or the number of rows that a statement changed",
                )
        return all(_matches_expected(turn, value) for turn, value in pairs), turns

    async def _take(self, turns: Sequence[SessionStep], block_timeout: float) -> None:
        sessions = Sessions(self._endpoint, self._open, self._spec.timeout)
        try:
            await sessions.take(turns, block_timeout)
        except (NotSent, NoResponse) as refusal:
            where = f"{self._endpoint.display_name} refused a session of client {self._spec.name!r}"
            raise StepFailed(f"{where}: {refusal}") from None
        finally:
            await sessions.close()

    def _open(self) -> SqlTransport:
        transport = (self._spec.transport or transport_class("sql"))(self._spec)
        assert isinstance(transport, SqlTransport)
        return transport

    def _statement(self, query: Any) -> Statement:
        return statement(query, self._scope, {})


def _could_return(turn: SessionStep, wanted: Any) -> bool:
    """Return whether `returns` has the shape of the result. Otherwise it could never match."""
    if wanted is None or not isinstance(turn.answer, Rows):
        return True
    if not (width := len(turn.answer.columns)):
        return isinstance(wanted, int | float)
    return isinstance(wanted, list) and all(
        isinstance(row, list) and len(row) == width for row in wanted
    )


def _matches_expected(turn: SessionStep, wanted: Any) -> bool:
    """Return whether a step succeeded with the result that the anomaly requires."""
    return turn.value is not None and (wanted is None or turn.value == wanted)


def _turn_data(turn: SessionStep) -> dict[str, Any]:
    """Return a step as JSON data."""
    data: dict[str, Any] = {"session": turn.session, "returned": turn.value}
    if turn.waited:
        data["waited"] = True
    if turn.value is None:
        data["error"] = getattr(turn.answer, "code", "not taken")
    return data


def _listed(titles: Sequence[str]) -> str:
    return ", ".join(titles) or "no anomaly"


def _at(spec: ClientSpec) -> str:
    return f" at {spec.isolation}" if spec.isolation else ""
