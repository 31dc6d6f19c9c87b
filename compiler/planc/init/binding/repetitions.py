"""Folding of the steps that a recording has several times, such as two notes or two logins."""

from dataclasses import replace

from planc.init.binding.steps import (
    BoundRequests,
    Document,
    Given,
    Origin,
    Repeat,
    Slot,
    Step,
    TextPart,
    Unique,
)
from planc.init.recording.survey.request_templates import leaves


def fold_repetitions(bound: BoundRequests) -> None:
    """Omit each repeated step, and let later steps use its first occurrence instead.

    A load thus has one user, and each of its flows has one record of each kind.
    """
    firsts: dict[object, Step] = {}
    pages: dict[object, Step] = {}
    same: dict[int, int] = {}
    twins: dict[Slot, Slot] = {}
    for step in bound.steps:
        if step.index in bound.omitted:
            continue
        records = [same.get(index, index) for index in bound.records(step)]
        if len(set(records)) < len(records):
            bound.with_twins.add(step.index)
        for slot in step.slots:
            slot.options = [_folded(option, same, twins) for option in slot.options]
        signature = _signature(bound, step)
        if step.is_read:
            # A page that is read again may show what was written in between.
            origins = tuple(slot.origin for slot in step.slots)
            first = pages.setdefault((signature, len(firsts), step.session, origins), step)
        else:
            first = firsts.setdefault(signature, step)
        if first is not step:
            bound.omitted.add(step.index)
            same[step.index] = first.index
            twins |= zip(step.slots, first.slots, strict=True)
    bound.account = [index for index in bound.account if index not in same]
    bound.sign_ups -= same.keys()


def _folded(
    option: Origin | Repeat, same: dict[int, int], twins: dict[Slot, Slot]
) -> Origin | Repeat:
    if isinstance(option, Repeat):
        twin = twins.get(option.slot, option.slot)
        return Repeat(twin) if isinstance(twin.origin, Unique) else option
    if not isinstance(option, Given):
        return option
    if isinstance(option.source, TextPart) and (anchor := option.source.anchor) is not None:
        option = replace(option, source=replace(option.source, anchor=same.get(anchor, anchor)))
    return replace(option, step=same.get(option.step, option.step))


def _signature(bound: BoundRequests, step: Step) -> object:
    """Return what two requests for the same operation have in common."""
    # Without a text, only the constants tell the closing of a task from its reopening.
    has_distinctive_constants = not step.has_number or bound.subject(step) is not None

    def kind(slot: Slot) -> object:
        if isinstance(slot.origin, Unique | Given):
            return type(slot.options[0])
        return slot.recorded if has_distinctive_constants or slot.is_choice else None

    flags = tuple(leaf for leaf in leaves(step.body) if not isinstance(leaf[1], Slot | Document))
    return step.form, step.graphql, flags, tuple(map(kind, step.slots))
