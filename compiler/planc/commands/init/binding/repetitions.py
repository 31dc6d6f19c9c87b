"""Folding of the steps that a recording has several times, such as two notes or two logins."""

from __future__ import annotations

from dataclasses import replace

from planc.commands.init.binding.steps import (
    Document,
    Given,
    Origin,
    Repeat,
    Script,
    Slot,
    Step,
    TextPart,
    Unique,
    anchor_of,
)
from planc.commands.init.recording.survey.request_templates import leaves


def fold_repetitions(script: Script) -> None:
    """Mark each repeated step, and let later steps use its first occurrence instead."""
    firsts: dict[object, Step] = {}
    pages: dict[object, Step] = {}
    same: dict[int, int] = {}
    twins: dict[Slot, Slot] = {}
    for step in script.steps:
        if step.index in script.omitted:
            continue
        records = [same.get(index, index) for index in script.records(step)]
        # A transfer needs two accounts.
        if len(set(records)) == len(records):
            for slot in step.slots:
                slot.options = [_folded(option, same, twins) for option in slot.options]
        signature = _signature(script, step)
        if step.is_read:
            # A page that is read again may show what was written in between.
            origins = tuple(slot.origin for slot in step.slots)
            first = pages.setdefault((signature, len(firsts), step.session, origins), step)
        else:
            first = firsts.setdefault(signature, step)
        if first is step:
            continue
        script.repeats.add(step.index)
        _type_alike(step, first)
        # A user may not change the record of another.
        authors = [{same.get(e, e) for e in script.author(each)} for each in (first, step)]
        if authors[0] == authors[1] or step.index in script.account:
            same[step.index] = first.index
            twins |= zip(step.slots, first.slots, strict=True)
    script.account = [index for index in script.account if index not in script.repeats]
    script.sign_ups -= script.repeats


def _type_alike(step: Step, first: Step) -> None:
    """Give a request the templates of its first occurrence, so that both are one operation."""
    for slot, model in zip(step.body_slots, first.body_slots, strict=False):
        is_typed = any(isinstance(each, Unique) for each in slot.options)
        is_given = isinstance(slot.options[0], Given)
        if is_typed and not is_given and isinstance(shape := model.options[0], Unique):
            slot.choose(replace(shape, step=step.index))


def _folded(
    option: Origin | Repeat, same: dict[int, int], twins: dict[Slot, Slot]
) -> Origin | Repeat:
    if isinstance(option, Repeat):
        twin = twins.get(option.slot, option.slot)
        return Repeat(twin) if isinstance(twin.origin, Unique) else option
    if not isinstance(option, Given):
        return option
    if isinstance(option.source, TextPart) and (anchor := anchor_of(option)) is not None:
        option = replace(option, source=replace(option.source, anchor=same.get(anchor, anchor)))
    return replace(option, step=same.get(option.step, option.step))


def _signature(script: Script, step: Step) -> object:
    """Return what two requests for the same operation have in common."""
    # Without a text, only the constants tell the closing of a task from its reopening.
    has_telling_constants = not step.has_number or script.subject(step) is not None

    def kind(slot: Slot) -> object:
        if isinstance(slot.origin, Unique | Given):
            return type(slot.options[0])
        return slot.recorded if has_telling_constants or slot.is_choice else None

    flags = tuple(leaf for leaf in leaves(step.body) if not isinstance(leaf[1], Slot | Document))
    return step.form, step.graphql, flags, tuple(map(kind, step.slots))
