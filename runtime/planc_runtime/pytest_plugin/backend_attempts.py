"""The attempts to run a scenario, on each of its backends in turn until one does not refuse it."""

from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path

from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.backend_choice import ServiceForms, candidates, unable_backends
from planc_vocabulary.phrases import join_words
from planc_vocabulary.scenario_facts import Feature


def backends_for(declaration: ScenarioDeclaration, offered: Sequence[str]) -> tuple[str, ...]:
    """Return the backends to try. If the plan excludes all, the first one records the skip."""
    services = (member.service for cluster in declaration.clusters for member in cluster.members)
    forms = (
        ServiceForms(
            python=each.python is not None,
            command=each.command is not None,
            image=each.container is not None,
            compose=each.compose is not None,
        )
        for each in services
    )
    unable = unable_backends(forms, needs_processes=Feature.OVERLAPS in declaration.facts.features)
    return candidates(offered, declaration.only_on, declaration.skip_on, unable) or (offered[0],)


def run_on_first_able(
    backends: Sequence[str], run: Callable[[str], ScenarioSummary], folder: Path
) -> ScenarioSummary:
    """Return the summary of the first backend that runs a scenario, or else all their refusals."""
    refusals: list[ScenarioSummary] = []
    for backend in backends:
        if not (summary := run(backend)).is_unavailable:
            break
        refusals.append(summary)
    if not refusals:
        return summary
    if summary.is_unavailable:
        summary = _joined(refusals)
    else:
        summary.remarks += (f"it ran on {backend}, because {_cause(each)}" for each in refusals)
    # The recorder writes the summary again, and reports a folder that cannot be written.
    with suppress(OSError):
        summary.write(folder)
    return summary


def _joined(refusals: Sequence[ScenarioSummary]) -> ScenarioSummary:
    """The first refusal leads, so that a missing container engine hides no missing program."""
    first, *later = refusals
    skips = join_words([f'`skip on {each.backend} "reason"`' for each in refusals])
    first.add_context(
        *(f"it cannot run on {each.backend} either: {_cause(each)}" for each in later),
        f"provide what is missing, or write {skips} in the scenario",
    )
    first.wall += sum(each.wall for each in later)
    return first


def _cause(refusal: ScenarioSummary) -> str:
    return refusal.because.partition("\n")[0]
