"""A schedule in the making: words for faults, and times in the cluster's own tempo."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import replace
from random import Random

from planc.hunt.fault_model import ALL, DOWN, Arena
from planc.hunt.schedule import Strike, duration, fits

_MOST = 24
"""Faults of a schedule."""


class Dealer:
    """Lays faults on one cluster, one after the other. Times are given in tempos."""

    def __init__(self, random: Random, arena: Arena, tempo: int, room: int) -> None:
        self.random = random
        self.arena = arena
        self.strikes: list[Strike] = []
        self.leader = f"leader({arena.name})"
        self.everybody = f"all of {arena.name}"
        self._tempo = tempo
        self._room = room
        self._leaders = random.choice((0.5, 0.7, 0.9)) if arena.has_leader else 0.0
        self._at = self._waited = 0

    def begin(self) -> None:
        """Go back to the beginning, for one more row of faults."""
        self._at, self._waited = min(self.time(0.6, 2), self._room // 3), 0

    def goes_on(self) -> bool:
        return self._at + self._waited < self._room and len(self.strikes) < _MOST

    def time(self, low: float, high: float) -> int:
        """Draw milliseconds, of two digits; short ones are as likely as those twice as long."""
        drawn = self._tempo * math.exp(self.random.uniform(math.log(low), math.log(high)))
        return max(1, int(float(f"{drawn:.2g}")))

    def wait(self, milliseconds: int) -> None:
        self._at += milliseconds

    def kind(self, *kinds: str) -> str:
        """Draw one of these that the cluster must bear; empty where there is none."""
        return self.random.choice([each for each in kinds if each in self.arena.drawn] or [""])

    def somebody(self) -> str:
        if self.random.random() < self._leaders:
            return self.leader
        return self.random.choice(self.arena.nodes)

    def changed(self, group: str, field: str) -> str:
        return f'any 1 of changed({group}({self.arena.name}), "{field}")'

    def bears_all(self, kind: str) -> bool:
        whole = self.arena.bearable >= len(self.arena.nodes)
        return kind + ALL in self.arena.kinds and (whole or kind not in DOWN)

    def strike(self, kind: str, who: str, lasts: int, *, chained: bool = False) -> None:
        """Lay a fault now, where the cluster must bear it beside the others."""
        if not kind or not self.goes_on():
            return
        lasts = 0 if kind == "cut" else min(lasts, self._room - self._at)
        down = (len(self.arena.nodes) if who == self.everybody else 1) if kind in DOWN else 0
        strike = Strike(self._at, lasts, self._words(kind, who), down=down, chained=chained)
        if "changed(" in who:
            strike = replace(strike, waits=self._tempo * 2)
        elif not chained:
            strike = replace(strike, targets=frozenset({f"{'down' if down else kind} {who}"}))
        if fits(strike, self.strikes, self.arena):
            self.strikes.append(strike)
            self._waited += strike.waits

    def delay(self, source: str, target: str, by: int, lasts: int) -> None:
        """Hold up what goes one way, as the next of a chain."""
        if "slow" in self.arena.drawn and len(self.arena.nodes) > 1 and self.goes_on():
            words = f"slow links {source} -> {target} by {duration(by)}"
            self.strikes.append(
                Strike(self._at, min(lasts, self._room - self._at), words, chained=True)
            )

    def background(self, kind: str, who: str, delays: Sequence[float] = (0.02, 0.3)) -> None:
        """Lay a fault for the whole load."""
        if kind in self.arena.drawn:
            self.strikes.append(Strike(0, 0, self._words(kind, who, delays)))

    def _words(self, kind: str, who: str, delays: Sequence[float] = (0.02, 0.5)) -> str:
        random = self.random
        match kind:
            case "partition" if (
                who == self.leader and len(self.arena.nodes) > 4 and random.random() < 0.4
            ):
                return f"partition {who}, any 1 of followers({self.arena.name}) | others"
            case "partition":
                return f"partition {who} | {self._across(who, 0.15)}"
            case "partition_one_way":
                sides = [who, self._across(who, 0.6)]
                return "partition " + " -> ".join(sides if random.random() < 0.6 else sides[::-1])
            case "bridge":
                return f"bridge through {random.choice(self.arena.nodes)}"
            case "slow":
                delay = max(2, self.time(*delays))
                jitter = random.choice((delay - 1, delay // 2))
                return f"slow links of {who} by {duration(delay)} +/- {duration(jitter)}"
            case "drop" | "duplicate" | "reorder":
                return f"{kind} {random.choice((5, 10, 20))}% on links of {who}"
            case "skew":
                return f"skew {who} by {random.choice((-10, -10, -1, 1, 10))}s"
            case "slow_disk":
                return f"slow disk of {who} by {random.choice((10, 50, 100))}ms"
            case "cut":
                return f"cut connections of {who}"
            case "lose_unsynced":
                return f"lose unsynced writes of {who}"
        return f"{kind} {who}"

    def _across(self, who: str, single: float) -> str:
        """Return the other side of a cut: with the chance `single` it is one node."""
        random, arena = self.random, self.arena
        if arena.neighbours and (len(arena.nodes) < 2 or random.random() < 0.5):
            return random.choice(arena.neighbours)
        if random.random() < single:
            if who == self.leader:
                return f"any 1 of followers({arena.name})"
            if who in arena.nodes:
                return random.choice([each for each in arena.nodes if each != who])
        return "others"
