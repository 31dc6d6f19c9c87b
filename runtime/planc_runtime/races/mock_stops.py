"""The crash of a write at its request to a mock, which the mock then never gets.

It shows a mail that is lost after the last commit. No statement follows that commit at which the
write could be held, and SQLite has no answer that could be lost.
"""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.changes import Place
from planc_runtime.races.mock_effects import RequestHold
from planc_runtime.races.observer import LATE_WAIT, POLL
from planc_runtime.races.runs import Run, Runner
from planc_runtime.races.services import Services
from planc_runtime.races.stages import Stage
from planc_runtime.races.stops import Stop
from planc_runtime.races.trials import Method, Needless, Rank, Round, Trial


def mock_stops(whole: Run) -> list[Trial]:
    """The requests of a job are left to the incidents of its worker."""
    entry = whole.writes[0].entry
    if not (whole.statements and entry.at_response.facts):
        return []
    routes = sorted(each for each in whole.sent if each not in entry.late.places)
    return [Trial(Method.CRASH_AT_REQUEST, Rank(Round.CRASHES), request=each) for each in routes]


@dataclass(frozen=True, slots=True)
class MockStop:
    runner: Runner
    services: Services
    whole: Run
    """A run of the write without a fault."""
    route: Place

    async def crash(self, stage: Stage, is_worthwhile: Callable[[], Awaitable[bool]]) -> Stop:
        """The statement of the result is the write's last one."""
        runner, write = self.runner, self.whole.writes[0]
        call = asyncio.create_task(runner.send(stage, write))
        try:
            with runner.observer.effects.holding(self.route) as hold:
                last = await self._await_own_request(hold, call)
                if not await is_worthwhile():
                    raise Needless
                await self.services.topology.node_on(last.sender).kill()
                hold.is_lost = True
        except Needless as miss:
            return Stop(await call, miss=miss)
        finally:
            reply = await call
        return Stop(reply, last)

    async def _await_own_request(
        self, hold: RequestHold, call: asyncio.Task[Reply]
    ) -> SqlStatement:
        """Wait until a call is stuck at its request, and return its last statement before that.

        Raises Needless if the call answers meanwhile. It does not wait for that request.
        """
        reached = asyncio.ensure_future(hold.reached.wait())
        try:
            await asyncio.wait([reached, call], return_when=asyncio.FIRST_COMPLETED)
        finally:
            reached.cancel()
        usual = self.whole.answered - self.whole.began
        margin = LATE_WAIT if self.runner.is_patient else POLL
        await asyncio.wait([call], timeout=2 * usual + margin)
        workers = self.services.workers
        own = [each for each in self.runner.observer.statements if each.sender not in workers]
        if call.done() or not own:
            raise Needless
        return own[-1]
