"""The hunt itself: schedules by chance, as many at a time as there are workers."""

from __future__ import annotations

import threading
import time
from collections import Counter, deque
from collections.abc import Callable, Sequence
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait
from dataclasses import dataclass, field, replace
from random import Random
from typing import Protocol

from planc.hunt.base_scenario import Start
from planc.hunt.confirmation import Confirmer
from planc.hunt.executor import Unusable
from planc.hunt.findings import Finds, Found
from planc.hunt.parameter_variation import Range
from planc.hunt.plan_printer import Case
from planc.hunt.state_coverage import Visited
from planc.hunt.trial_generator import Drawer
from planc.hunt.trial_result import Tried
from planc.runner.violations import Violation

_ROAMING = 3
"""How often a load whose clients ask any node has its turn while others have one."""
_IN_VAIN = 5
"""Runs of a start that come to no verdict, one after the other, before it is left out."""
CONCLUSIVE = ("passed", "failed")


@dataclass
class Score:
    """What a hunt has seen so far."""

    verdicts: Counter[str] = field(default_factory=Counter)
    simulated: float = 0.0
    began: float = field(default_factory=time.monotonic)
    finds: list[Found] = field(default_factory=list)
    kept: dict[str, str] = field(default_factory=dict)
    """Finds of earlier hunts that still fail, with what they break."""
    in_hand: list[Violation] = field(default_factory=list)
    """Failures that are being made smaller."""
    again: int = 0
    """Runs that broke a guarantee of which there is a find already."""
    unsteady: list[Violation] = field(default_factory=list)
    """Failures that did not come again."""
    unusable: dict[str, str] = field(default_factory=dict)
    """Scenarios that cannot be tried without what was left out, with the reason."""
    reasons: dict[str, str] = field(default_factory=dict)
    """Why the last run was an error, or inconclusive."""
    visited: Visited = field(default_factory=Visited)
    known: frozenset[str] = frozenset()
    """States that earlier hunts have been through."""
    news: deque[float] = field(default_factory=lambda: deque(maxlen=10_000))
    """When states were seen for the first time."""

    @property
    def runs(self) -> int:
        return sum(self.verdicts.values())

    def count(self, tried: Tried) -> None:
        self.verdicts[tried.verdict] += 1
        self.simulated += tried.simulated
        self.news += [time.monotonic()] * len(
            tried.visited.states - self.visited.states - self.known
        )
        self.visited.add(tried.visited)
        if tried.because:
            self.reasons[tried.verdict] = tried.because


class Tries(Protocol):
    """Where plans run: `Trying`, or `Scattered` over many machines."""

    stops: int
    backend: str

    def stop(self) -> None: ...

    def run(self, case: Case, text: str | None = None, path: str | None = None) -> Tried: ...


class Hunt:
    def __init__(
        self,
        starts: Sequence[Start],
        trying: Tries,
        finds: Finds,
        seed: int,
        bug: str | None,
        ranges: Sequence[Range] = (),
    ) -> None:
        self.score = Score()
        exact = trying.backend == "sim"
        self.drawer = Drawer(bug, ranges, self._run, exact)
        self._confirmer = Confirmer(self._run, finds, exact)
        self._starts = [each for each in starts for _ in range(_ROAMING if each.roams else 1)]
        Random(seed).shuffle(self._starts)
        self._trying = trying
        self._seed = seed
        self._begun = 0
        self._lock = threading.Lock()
        self._drawing = threading.Lock()
        self._in_vain: Counter[str] = Counter()
        self._known: set[tuple[frozenset[str], str]] = set()
        self._misread: set[tuple[str, str]] = set()
        """Steps of starts that are no guarantees, after all."""

    def go(
        self,
        workers: int,
        most: int | None,
        until: float | None,
        tick: Callable[[Score], None],
        tell: Callable[[Found], None],
    ) -> Score:
        """Hunt until so many runs have begun, or until a time on the monotonic clock."""

        def hunt() -> None:
            while (attempt := self.attempt(most, until)) is not None:
                if (found := self.follow(*attempt)) is not None:
                    tell(found)

        with ThreadPoolExecutor(workers, "worker") as pool:
            waiting = {pool.submit(hunt) for _ in range(workers)}
            try:
                while waiting:
                    tick(self.score)
                    done, waiting = wait(waiting, 0.2, FIRST_EXCEPTION)
                    for each in done:
                        each.result()
            except BaseException:
                self._trying.stop()
                raise
        return self.score

    def attempt(
        self, most: int | None = None, until: float | None = None
    ) -> tuple[Case, Tried] | None:
        """Try the next schedule; None when the hunt is over."""
        while True:
            try:
                # One after the other: a schedule depends on seed and number, not on who is faster.
                with self._drawing:
                    over = until is not None and time.monotonic() >= until
                    starts = [
                        each for each in self._starts if each.place not in self.score.unusable
                    ]
                    if over or self._begun == most or self._trying.stops or not starts:
                        return None
                    self._begun += 1
                    start = starts[self._begun % len(starts)]
                    case = self.drawer.draw(start, Random(f"{self._seed}/{self._begun}"))
                tried = self._run(case)
            except Unusable as trouble:
                self._note(start, Tried("error", because=str(trouble)))
                self.score.reasons["error"] = str(trouble)
            else:
                self._note(start, tried)
                return case, tried

    def _note(self, start: Start, tried: Tried) -> None:
        with self._lock:
            in_vain = tried.verdict in ("error", "skipped")
            self._in_vain[start.place] = self._in_vain[start.place] + 1 if in_vain else 0
            if self._in_vain[start.place] >= _IN_VAIN:
                self.score.unusable[start.place] = tried.because

    def follow(self, case: Case, tried: Tried) -> Found | None:
        """Return the find that a run leads to, where it broke something new.

        What breaks together is taken to break for one reason.
        """
        broken = [
            each for each in tried.broken if (case.start.place, each.text) not in self._misread
        ]
        keys = {(case.start.services, each.text) for each in broken}
        with self._lock:
            if not keys or keys & self._known:
                self.score.again += bool(keys)
                return None
            self._known |= keys
        if not self._is_misread(case, broken[0]):
            if path := self._confirmer.found_before(case, broken[0]):
                self.score.kept[path] = broken[0].text
                return None
            self.score.in_hand.append(broken[0])
            found = self._confirmer.confirmed(case, broken[0])
            self.score.in_hand.remove(broken[0])
            if found is not None:
                self.score.finds.append(found)
                return found
            self.score.unsteady += [] if self._trying.stops else [broken[0]]
        with self._lock:
            self._known -= keys
        return None

    def _is_misread(self, case: Case, broken: Violation) -> bool:
        """Say whether what was guessed to hold under any faults needs the scenario's own."""
        if case.start.guesses(broken.text) and self._run(
            replace(case, strikes=case.steps, bug=None)
        ).breaks(broken):
            self._misread.add((case.start.place, broken.text))
            self.score.unusable[f"{case.start.place}: `{broken.text}`"] = (
                "it fails without any fault"
            )
            return True
        return False

    def _run(self, case: Case, text: str | None = None, path: str | None = None) -> Tried:
        tried = self._trying.run(case, text, path)
        if tried.verdict != "interrupted":
            with self._lock:
                self.score.count(tried)
        return tried
