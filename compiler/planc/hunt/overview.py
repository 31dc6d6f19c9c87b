"""The opening lines of `planc hunt`, which state what it checks and injects, what not, and why."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.scenarios.check_selection import GUESS
from planc.hunt.scenarios.fault_model import FaultModel
from planc_vocabulary.faults import DOWN_KINDS
from planc_vocabulary.hunt_faults import DELAY_KINDS, GENERATED_KINDS, INCIDENT_KINDS
from planc_vocabulary.spellings import name_of


def overview_lines(
    bases: Sequence[BaseScenario], unused: Mapping[str, str], unsupported: Collection[str] = ()
) -> Iterator[str]:
    """`unused` holds the scenarios that are no base scenario, each with the reason."""
    # The cases of one scenario differ only in their values.
    distinct = {base.location: base for base in reversed(bases)}
    for base in reversed(distinct.values()):
        yield f'{base.location}: "{base.title}"'
        for note in sorted(dict.fromkeys(base.notes), key=lambda each: not each.is_checked):
            label = "checked:    " if note.is_checked else "not checked:"
            yield f"  {label} `{note.text}` ({note.reason})"
        if base.suites and not base.operations:
            yield "  no failure points: they need a workload with a `client`"
    for location, reason in unused.items():
        yield f"{location}: not used: {reason}"
    yield "every run also checks that it ends, that requests work again, and that no node exits"
    models = tuple(
        replace(
            model,
            unclaimed=model.unclaimed.union(
                model.unclaimed_in_incidents, model.unclaimed_at_points if base.operations else ()
            ).difference(unsupported),
        )
        for base in bases
        for model in base.fault_models
    )
    yield from dict.fromkeys(map(_describe_faults, models))
    if extras := _names({*each.unclaimed for each in models}):
        yield f"also, although no plan claims to tolerate them: {', '.join(extras)}"
    notes = [*base.notes for base in bases]
    if any(not note.is_checked or note.reason == GUESS for note in notes):
        yield "to choose the checks, write `invariant` before each that must hold under any fault"


def _describe_faults(model: FaultModel) -> str:
    kinds = model.tolerated.kinds & (GENERATED_KINDS | INCIDENT_KINDS)
    names = ["delays", *_names(kinds - DELAY_KINDS)] if kinds >= DELAY_KINDS else _names(kinds)
    text = f"faults for {model.cluster}: {', '.join(names) or 'none'}"
    if kinds.intersection(DOWN_KINDS):
        text += f", with {min(model.max_down, len(model.nodes))} down"
    return f"{text} ({model.origin})"


def _names(kinds: Iterable[str]) -> list[str]:
    return sorted(map(name_of, kinds))
