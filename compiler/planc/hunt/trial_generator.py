"""The next case: which start, on which cluster, under which load, by which tactic."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from dataclasses import replace
from random import Random

from planc.hunt.base_scenario import Start
from planc.hunt.parameter_variation import NODES, Range, scaled, with_nodes
from planc.hunt.plan_printer import Case
from planc.hunt.schedule import Strike, end_of, in_order, in_whole_seconds
from planc.hunt.state_coverage import Failover
from planc.hunt.strategies import (
    SIZES,
    Tactic,
    amnesia,
    deal,
    late_answers,
    scatter,
    stack,
    tactics_for,
)
from planc.hunt.trial_result import Tried

SEEDS = 10_000
_ELSEWHERE = 0.7
"""The share of runs with a cluster of another plan."""
_OWN = 0.1
"""The share of runs in which the scenario's own faults strike as well."""
_TEMPOS, _LONGEST = 14, 20_000
"""Tempos, and milliseconds, in which faults strike: many short runs find more than a long one."""
_MISSED = 10_000
"""Milliseconds for which a leader is taken away, to see how long a failover takes."""


class Drawer:
    """Draws cases; `run` tries those from which it learns the tempo of a cluster."""

    def __init__(
        self,
        bug: str | None,
        ranges: Sequence[Range],
        run: Callable[[Case], Tried],
        exact: bool = True,
    ) -> None:
        self._bug = bug
        self._exact = exact
        self._ranges = ranges
        self._run = run
        self._failovers: dict[object, Failover | None] = {}

    def draw(self, start: Start, random: Random) -> Case:
        sizes = {len(each.arenas[0].nodes) for each in start.elsewhere}
        sizes.update(
            int(size) for each in self._ranges if each.name == NODES for size in each.values
        )
        start = self._varied(start, random)
        place = random.choice([at for at, each in enumerate(start.arenas) if each.drawn] or [0])
        able = tactics_for(start.arenas[place], exact=self._exact, largest=max(sizes, default=0))
        tactic = self.tactic(random, able)
        if SIZES.get(tactic) in sizes and random.random() < 0.9:
            start = with_nodes(start, SIZES[tactic])
        arena = start.arenas[place]
        if arena.has_leader and (failover := self._failover(start, place)):
            arena = replace(arena, times=(failover.takes,), steps=failover.fields)
        tempo = random.choice(arena.times)
        room = int(start.length * 1000) if start.is_counted else min(_TEMPOS * tempo, _LONGEST)
        strikes = deal(random, arena, tactic, tempo, room) if arena.drawn else ()
        for other in start.arenas:
            if other.name != arena.name and other.drawn and random.random() < 0.3:
                strikes += deal(random, other, scatter, tempo, room)
        strikes = in_order(_with_own(random, start, strikes, tempo))
        return Case(
            start=_loaded(start, tactic, random),
            strikes=strikes,
            length=None if start.is_counted else in_whole_seconds(end_of(strikes) + 2 * tempo),
            seed=random.randrange(SEEDS),
            promises=start.promises,
            bug=self._bug,
        )

    def tactic(self, random: Random, tactics: Sequence[Tactic]) -> Tactic:
        return random.choice(tactics)

    def _varied(self, start: Start, random: Random) -> Start:
        if start.elsewhere and random.random() < _ELSEWHERE:
            # Small clusters are cheap, and of few nodes the wrong one comes soon.
            sizes = [1 / len(each.arenas[0].nodes) ** 2 for each in start.elsewhere]
            [other] = random.choices(start.elsewhere, sizes)
            start = start if self._is_sluggish(other) else other
        for each in self._ranges:
            start = each.applied(start, random.choices(each.values, (3, 1, 2))[0])
        return replace(start, elsewhere=())

    def _is_sluggish(self, start: Start) -> bool:
        """Say whether a run has no time for several failovers of a cluster."""
        if not start.arenas[0].has_leader:
            return False
        failover = self._failover(start, 0)
        return failover is None or failover.takes * _TEMPOS > 2 * _LONGEST

    def _failover(self, start: Start, place: int) -> Failover | None:
        """Return how a cluster replaces its leader: tried once for all that set the same times."""
        times = re.findall(r"(\w+)\s*=\s*([\d.]+m?s)\b", " ".join(start.clusters))
        key, able = (start.services, place, *sorted(times)), start.arenas[place].drawn
        kind = next((each for each in ("pause", "isolate", "crash") if each in able), None)
        if kind and key not in self._failovers:
            strike = Strike(1000, _MISSED, f"{kind} leader({start.arenas[place].name})")
            quiet = scaled(start, "rate", lambda rate: min(rate, 5))
            case = Case(
                replace(quiet, steps=quiet.steps[: quiet.struck + 1]),
                (strike,),
                strike.end,
                0,
                bug=self._bug,
            )
            self._failovers[key] = self._run(case).failover
        return self._failovers.get(key)


def _with_own(random: Random, start: Start, strikes: Sequence[Strike], tempo: int) -> list[Strike]:
    """Add what the scenario itself does: seldom all of it, always what an operator does in it."""
    if start.own and random.random() < _OWN:
        return [*start.own, *(each for each in strikes if not each.down and random.random() < 0.3)]
    calls = [each for each in start.own if each.is_step]
    # They come first: one that gets no answer would end the run.
    early = [replace(each, at=(place + 1) * tempo) for place, each in enumerate(calls)]
    later = len(calls) * tempo + (tempo if calls else 0)
    return [*early, *(replace(each, at=each.at + later) for each in strikes)]


def _loaded(start: Start, tactic: Tactic, random: Random) -> Start:
    """Vary the load: on few keys operations meet, and clients that hang at a node ask no other."""
    if random.random() < 0.6 and not start.is_counted:
        part = random.choice((4, 16))
        start = scaled(start, "keys", lambda count: max(min(count, 3), count // part))
    if tactic is amnesia:
        # Where little is written, nodes are alike enough for each of them to be elected.
        share = random.choice((0.05, 0.2))
        return scaled(start, "rate", lambda rate: max(2, rate * share))
    if start.is_paced and (tactic in (stack, late_answers) or random.random() < 0.5):
        return scaled(
            start, "clients", lambda count: max(count, min(4 * count, 32)) if count > 1 else 1
        )
    return start
