"""Probing of suspects until each has shown a recovery, or the time is up."""

import asyncio
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from planc_runtime.clients.routing.router import MISDIRECTED
from planc_runtime.engine.clients.answers import Answer, answer_of, may_block
from planc_runtime.engine.clients.sent_operations import is_unauthorized
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.recovery.sender import Sender
from planc_runtime.engine.recovery.suspects import Suspect, is_declined
from planc_runtime.engine.recovery.tolerance import FEWEST, ends_in_streak
from planc_runtime.engine.scenario_config import Refusal
from planc_runtime.engine.state.retries import Retries, Schedule
from planc_runtime.history.operation import Operation
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.reply_class import REFUSED, THROTTLED_STATUSES, ReplyClass
from planc_vocabulary.additions import Added

_GAP, _SIMULATED_GAP = 0.1, 0.5
"""Seconds between the probes of a suspect, so that one good moment does not hold them all."""
_INSUFFICIENT_STORAGE = 507
_OF_THE_REQUEST = (*range(400, 500), 501, "UNAUTHENTICATED", "UNIMPLEMENTED", "RESOURCE_EXHAUSTED")
"""The statuses that a healthy service gives to one request or one client."""
_ENOUGH = 10
"""The outages of a workload after which an attempt probes no further key."""


@dataclass(frozen=True, slots=True)
class Outage:
    """The last probe of a suspect that got no service."""

    suspect: Suspect
    node: ClusterNode
    reply: Reply
    answer: Answer
    silent: Sequence[ClusterNode] = ()
    """The nodes that gave this probe no answer."""

    @property
    def is_referral(self) -> bool:
        return self.reply.fields.get("status") in MISDIRECTED

    @property
    def is_throttled(self) -> bool:
        return self.reply.fields.get("status") in THROTTLED_STATUSES

    @property
    def may_lack_session(self) -> bool:
        """Whether the load's clients have cookies that no login of the plan gives a new client."""
        client = self.suspect.workload.client
        return is_unauthorized(self.reply) and client.cookies and client.token is None

    @property
    def is_refusal(self) -> bool:
        """Whether a healthy service may reply so to every request of some kind."""
        status = self.reply.fields.get("status")
        return self.reply.reply_class in REFUSED or status in _OF_THE_REQUEST

    @property
    def refusal(self) -> Refusal | None:
        """The reply, if a healthy service may give it once a load has used something up."""
        found, status = self.reply.reply_class, self.reply.fields.get("status")
        is_full = found is ReplyClass.SHED or status == _INSUFFICIENT_STORAGE
        if self.is_referral or not (self.is_refusal or is_full or found is ReplyClass.REDIRECTED):
            return None
        return Refusal(self.suspect.workload.name, self.suspect.operation, found, status)

    @property
    def is_due_to_state(self) -> bool:
        """Whether a full queue or a held lock can explain the reply."""
        is_refused = self.refusal or self.reply.is_turned_away or self.answer is Answer.SILENCE
        return self.suspect.may_be_refused and bool(is_refused)

    @property
    def is_breakdown(self) -> bool:
        """Whether neither a limit nor the state of the service can explain the reply."""
        return not (self.refusal or self.is_throttled or self.is_due_to_state)

    @property
    def doubts(self) -> tuple[bool, bool]:
        """The order of reporting. An outage that may still be excused must not hide another."""
        return self.refusal is not None, self.answer is not Answer.ERROR

    def may_be_of_request(self, load: Sequence[Operation]) -> bool:
        """Return whether a repeated request may have failed as a duplicate, or by its arguments."""
        found = self.reply.reply_class
        if not self.is_refusal and (found is ReplyClass.ERROR or self.reply.is_turned_away):
            return False
        return not ends_in_streak([each.reply_class is found for each in load])

    @property
    def ending(self) -> str:
        return f"ends with {self.reply.error or self.reply.outcome.value}"


@dataclass(slots=True)
class _Series:
    """The probes of one suspect in one attempt."""

    suspect: Suspect
    served: int = 0
    missed: list[Outage] = field(default_factory=list)
    streak: list[Outage] = field(default_factory=list)
    """The breakdowns since the last probe that had none."""
    has_passed: bool = False
    """True if enough probes were served, so that only a relapse can still count."""

    @property
    def sent(self) -> int:
        return self.served + len(self.missed)

    @property
    def outage(self) -> Outage | None:
        """A limiter that lets some probes through shows a service that works."""
        if self.has_passed:
            return self.streak[-1] if len(self.streak) >= self.suspect.tolerance.streak else None
        errors = [each for each in self.missed if not each.is_throttled]
        if len(errors) <= self.suspect.tolerance.errors and self.served:
            return None
        return max(
            errors or self.missed, key=lambda each: each.answer is Answer.ERROR, default=None
        )

    def is_complete(self, *, is_late: bool, is_on_probation: bool) -> bool:
        tolerance = self.suspect.tolerance
        if self.has_passed:
            return bool(self.outage) or not (is_on_probation or self.streak)
        if len(self.missed) > tolerance.errors and self.outage:
            return True
        has_enough = self.sent >= tolerance.requests or (is_late and self.served >= FEWEST)
        self.has_passed = has_enough and is_on_probation and not self.outage
        return has_enough and not self.has_passed


@dataclass(frozen=True, slots=True)
class Probes:
    sender: Sender
    retries: Retries
    counted_as: Added = Added.RECOVERY_PROBE

    async def outages(
        self,
        suspects: Sequence[Suspect],
        schedule: Schedule,
        counts: Callable[[Outage], bool] = lambda _: True,
        *,
        since: float | None = None,
        is_final: Callable[[Outage], bool] = lambda _: False,
    ) -> list[Outage]:
        """Return the last outage of each suspect that has not recovered in time.

        An outage for which `counts` is false ends the probes of its suspect. All probes end if
        each outage `is_final`, or is that of nodes which have exited for good.
        """
        open_ = {each: self.sender.arguments(each) for each in suspects if each.nodes}

        async def attempt() -> list[Outage]:
            try:
                return await self._probe(open_, counts)
            finally:
                await self.sender.close()

        def are_final(outages: list[Outage]) -> bool:
            all_dead = self.sender.topology.all_dead
            return all(is_final(each) or all_dead(each.suspect.nodes) for each in outages)

        return await self.retries.lasting(attempt, schedule, since, are_final)

    async def _probe(
        self, open_: dict[Suspect, Iterator[Sequence[Any]]], counts: Callable[[Outage], bool]
    ) -> list[Outage]:
        """Probe the suspects in turn, and remove those that have recovered."""
        gap = _SIMULATED_GAP if self.retries.is_simulated else _GAP
        began, found = self.retries.now(), list[Outage]()
        running = [_Series(each) for each in open_]
        while running:
            unfinished = []
            for series in running:
                suspect = series.suspect
                # There may be thousands of unreadable keys, and the next attempt has the rest.
                if (
                    suspect.is_of_key
                    and sum(e.suspect.workload is suspect.workload for e in found) >= _ENOUGH
                ):
                    continue
                await self._add_probe(series, next(open_[suspect]))
                seconds = self.retries.now() - began
                is_late = seconds > gap * suspect.tolerance.requests
                is_on_probation = seconds < self._probation(suspect)
                if not series.is_complete(is_late=is_late, is_on_probation=is_on_probation):
                    unfinished.append(series)
                elif (outage := series.outage) and counts(outage):
                    found.append(outage)
                    if suspect.probation and outage.is_breakdown:
                        suspect.probation.failed_until = self.retries.now()
                else:
                    del open_[suspect]
            if running := unfinished:
                await asyncio.sleep(gap)
        return found

    def _probation(self, suspect: Suspect) -> float:
        """A long series of duplicates may get errors from a healthy service."""
        if suspect.probation is None or self.sender.repeats_arguments(suspect):
            return 0.0
        return suspect.probation.seconds

    async def _add_probe(self, series: _Series, args: Sequence[Any]) -> None:
        suspect, missed = series.suspect, []
        workload, name = suspect.workload, suspect.operation
        for node in suspect.nodes:
            reply = await self.sender.send(workload, node, name, args, self.counted_as)
            answer = answer_of(workload.client, name, reply.reply_class)
            if suspect.needs_success and is_declined(workload.client, name, reply.reply_class):
                answer = Answer.ERROR
            suspect.needs_success &= not reply.succeeded
            may_wait = may_block(workload.client, name) and not suspect.must_answer
            is_waiting = reply.is_turned_away and may_wait
            refers = suspect.is_of_node and reply.fields.get("status") in MISDIRECTED
            if answer is Answer.SERVED or refers or (answer is Answer.SILENCE and is_waiting):
                series.served += 1
                series.streak.clear()
                suspect.served_probes += 1
                # The others may each cost a timeout.
                suspect.nodes = [node, *(each for each in suspect.nodes if each is not node)]
                return
            missed.append(Outage(suspect, node, reply, answer))
        # A follower that refers to its leader says nothing about the cause.
        worst = max(missed, key=lambda each: (not each.is_referral, each.answer is Answer.ERROR))
        silent = [each.node for each in missed if each.answer is Answer.SILENCE]
        series.missed.append(replace(worst, silent=silent))
        series.streak = [*series.streak, series.missed[-1]] if worst.is_breakdown else []
