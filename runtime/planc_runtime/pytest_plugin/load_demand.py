"""The CPU time that scenarios need under load, from which that of a further one is predicted.

Idle time alone misleads. A cluster looks idle while it waits for a container engine or sits out a
fault, and runs that start then starve each other later.
"""

import math
from collections import Counter
from collections.abc import Callable, Sequence
from statistics import fmean
from typing import NamedTuple

from planc_host.host_load import Reading
from planc_runtime.results.progress_messages import Phase

_SAMPLE = 1.0
"""The seconds of load after which the demand of a plan counts as known."""
_MEMORY = 5.0
"""The seconds of load in a recent average. Readings include other programs, whose bursts pass."""
_RUN_MEMORY = 30.0
"""The same for whole runs, whose starts and trials should both be in it."""
_SHORTEST_RUN = 15.0
"""The seconds over which the start of a new run is spread. It would otherwise look like a lasting
demand, and keep further stacks from starting while the first one waits."""
_CAPACITY = 0.9
"""The share of the CPUs that all loads together may need."""
_CROWDED_CAPACITY = 0.6
"""The same share if there are more loads than cores. Their bursts then queue for a CPU long before
the host is full, and the repetition of a starved run costs more than its overlap has saved."""
_UNSTEADY = (Phase.BUILD, Phase.START, Phase.STOP, Phase.CONVERT, Phase.ENDED)
_FULL_MEMORY = 1.0
"""The seconds in the average that says whether the loads fill the host. It takes about two."""
_STAGGER, _CORES_PER_READING = 30.0, 2
"""A check that reads every key fills two cores, with its client and the service, and has a bound to
meet. Scenarios of one plan tend to be equally long, so those with such checks start apart."""


class Activity(NamedTuple):
    """What a running scenario of a plan is doing."""

    plan: str
    phase: str
    has_load: bool
    """Whether it runs a load at any time."""
    reads_every_key: bool = False
    seconds: float = 0.0
    """The time since it was admitted."""


class _Usage(NamedTuple):
    """The seconds of a plan's loads, and two estimates of the share of the CPUs for one run."""

    seconds: float = 0.0
    recent: float = 0.0
    cautious: float = 0.0
    """The average of all readings, on the assumption that runs without a load were only waiting."""

    def after(self, elapsed: float, share_per_run: float, share_per_load: float) -> _Usage:
        seconds = self.seconds + elapsed
        weight = min(1.0, elapsed / min(seconds, _MEMORY))
        return _Usage(
            seconds,
            self.recent + (share_per_run - self.recent) * weight,
            self.cautious + (share_per_load - self.cautious) * elapsed / seconds,
        )


class LoadDemand:
    def __init__(self, read: Callable[[], Reading], cores: int) -> None:
        self._read, self._cores = read, cores
        self._last = read()
        self._was_steady = False
        self._samples: dict[str, _Usage] = {}
        self._busy = self._run_seconds = 0.0
        """The host's busy time and the time of all runs, in which older readings count less."""
        self._loaded = 0.0
        """The share of the CPUs that was busy of late, while no cluster was changing."""

    def observe(self, running: Sequence[Activity]) -> None:
        """Attribute the CPU time since the last call to the loads, unless a cluster is changing."""
        last, now = self._last, self._read()
        loads = Counter(each.plan for each in running if each.phase == Phase.LOAD)
        is_steady = all(each.phase not in _UNSTEADY for each in running)
        was_steady, self._was_steady, self._last = self._was_steady, is_steady, now
        elapsed = now.time - last.time
        kept = math.exp(-elapsed / _RUN_MEMORY)
        self._busy = self._busy * kept + now.busy - last.busy
        self._run_seconds = self._run_seconds * kept + elapsed * len(running)
        self._loaded *= math.exp(-elapsed / _FULL_MEMORY)
        if not (is_steady and was_steady and elapsed):
            return
        share = (now.busy - last.busy) / elapsed
        self._loaded += share * (1 - math.exp(-elapsed / _FULL_MEMORY))
        for plan in loads:
            usage = self._samples.get(plan, _Usage())
            self._samples[plan] = usage.after(elapsed, share / len(running), share / loads.total())

    @property
    def is_exceeded(self) -> bool:
        """Whether the present loads need more than the host has, against the prediction."""
        return self._loaded > _CAPACITY

    def is_known(self, plan: str) -> bool:
        return self._samples.get(plan, _Usage()).seconds >= _SAMPLE

    def fits_like_the_others(self, running: Sequence[Activity]) -> bool:
        """Return whether one more run fits, if all need what an average one has needed so far."""
        seconds = max(self._run_seconds, _SHORTEST_RUN * len(running))
        return (len(running) + 1) * self._busy < _CAPACITY * seconds

    def has_room(self, running: Sequence[Activity], further: Activity) -> bool:
        """Return whether a further scenario is expected to get its CPU time."""
        readers = sum(each.reads_every_key and each.seconds < _STAGGER for each in running)
        if further.reads_every_key and readers >= max(1, self._cores // _CORES_PER_READING):
            return False
        loaded = [each.plan for each in running if each.has_load and each.phase != Phase.CONVERT]
        is_crowded = len(loaded) >= self._cores
        demands = {
            plan: max(usage.cautious, usage.recent) if is_crowded else usage.recent
            for plan, usage in self._samples.items()
            if self.is_known(plan)
        }
        known = [demands[each] for each in loaded if each in demands]
        if len(loaded) - len(known) >= self._cores:
            return False
        if not known:
            return True
        plans = (*loaded, further.plan)
        capacity = _CROWDED_CAPACITY if is_crowded else _CAPACITY
        return sum(demands.get(each, fmean(known)) for each in plans) <= capacity
