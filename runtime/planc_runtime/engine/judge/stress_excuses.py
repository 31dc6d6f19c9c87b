"""The excuses of what a stress run has seen, in a scenario that its declared run decides."""

from collections import Counter
from collections.abc import Iterator

from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_runtime.results.verdict_rule import AS_EXPECTED
from planc_vocabulary.excuses import OVERRULED_STRESS, STRESS_ERRORS
from planc_vocabulary.result_kinds import Excused


def excuses_of_stress_run(
    joint: ScenarioVerdict,
    stress: ScenarioSummary,
    *,
    turned_away: int,
    errors: Counter[str],
    declared_errors: int,
) -> Iterator[Excused]:
    """`turned_away` counts the requests only if the stress run has overloaded the service."""
    if joint in AS_EXPECTED and stress.verdict not in AS_EXPECTED:
        busy = f" with {turned_away:,} requests turned away" if turned_away else ""
        yield OVERRULED_STRESS.used(1, busy=busy, because=stress.because.partition("\n")[0])
    if errors.total() > declared_errors:
        [(error, _)] = errors.most_common(1)
        yield STRESS_ERRORS.used(errors.total(), error=error)
