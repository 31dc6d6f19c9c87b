"""The signs that a scenario lacked CPU time beside others.

A pass is repeated for the same lack as a failure, or a smaller one. Otherwise a bug that shows in
only some runs would get a second chance to hide.
"""

from planc_runtime.engine.overload.cpu_waits import SLOWED_SHARE, STARVED_ERRORS, STARVED_SHARE
from planc_runtime.engine.record.facts import REACHED
from planc_runtime.history.verdict import Concern, Result
from planc_runtime.results.repetition_rule import Disturbance, is_repeated_alone
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary, ScenarioVerdict
from planc_vocabulary.result_kinds import ResultKind

_OWN_EXITS = (ResultKind.UNEXPECTED_EXIT, ResultKind.CRASH_LOOP)
_CONTENTION = 0.25
"""The share of a run's wait that its neighbours must have waited too."""


def lack_of_cpu(summary: ScenarioSummary, cpu_wait: float, *, had_idle_time: bool = False) -> str:
    """Return the lack of CPU time that may explain a result, or "" if the result stands."""
    is_certain = _is_inexcusable(summary)
    is_open = is_repeated_alone(summary.verdict, Disturbance.STARVED, is_certain=is_certain)
    if summary.is_unavailable or not is_open:
        return ""
    # The waits of all threads add up, so many brief ones reach any share on a half idle host.
    is_starved = cpu_wait > STARVED_SHARE and not had_idle_time
    if is_starved or (cpu_wait > SLOWED_SHARE and not _bears_short_waits(summary)):
        return f"it waited for a CPU in {cpu_wait:.0%} of its time beside other scenarios"
    if _has_only_starved_errors(summary):
        return "its errors came while its nodes waited for a CPU beside other runs"
    kinds = {each.kind for each in summary.reasons} | {each.kind for each in summary.expectations}
    if summary.verdict is ScenarioVerdict.INCONCLUSIVE and ResultKind.OVERLOAD in kinds:
        return "the host was overloaded while it ran beside other scenarios"
    return ""


def have_competed(own_wait: float, wait_of_neighbours: float) -> bool:
    """Return whether neighbours may have caused a wait. Both are in seconds.

    Whoever competes for a busy CPU waits for it too. So if the neighbours slept or soon ended, the
    run has starved itself, as in a livelock.
    """
    return wait_of_neighbours >= _CONTENTION * own_wait


def _violations(summary: ScenarioSummary) -> list[ExpectationSummary]:
    return [each for each in summary.expectations if each.result in (Result.FAILED, Result.XFAILED)]


def _has_only_starved_errors(summary: ScenarioSummary) -> bool:
    """A known bug that shows anyway does not keep a failure from being repeated."""
    violated = _violations(summary)
    deciding = [each for each in violated if each.result is Result.FAILED] or violated
    return bool(deciding) and all(STARVED_ERRORS in each.data for each in deciding)


def _is_inexcusable(summary: ScenarioSummary) -> bool:
    violated = _violations(summary)
    if any(each.concern is Concern.SAFETY or each.kind in _OWN_EXITS for each in violated):
        return True
    has_own_exit = any(not each.cause for each in summary.exits)
    return summary.build_failed or (has_own_exit and summary.verdict is not ScenarioVerdict.PASSED)


def _bears_short_waits(summary: ScenarioSummary) -> bool:
    """A failure always does, because its bug may have thinned the load.

    A pass needs the rate of each load that has one.
    """
    if summary.verdict is not ScenarioVerdict.PASSED:
        return summary.verdict in (ScenarioVerdict.FAILED, ScenarioVerdict.XFAILED)
    loads = [*summary.workloads, *(summary.other_run.workloads if summary.other_run else ())]
    return not any(each.reached < REACHED * (each.offered or 0) for each in loads)
