"""Folding of the steps that a recording has several times, such as two notes or two logins."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace

from planc.commands.init.binding.steps import (
    Document,
    Fixed,
    Given,
    Origin,
    Repeat,
    Script,
    Slot,
    Step,
    TextPart,
    Unique,
    anchor_of,
    slots_of,
)
from planc.commands.init.recording.survey.request_templates import leaves


def fold_repetitions(script: Script) -> None:
    """Mark each repeated step, and let later steps use its first occurrence instead."""
    firsts: dict[object, Step] = {}
    pages: dict[object, Step] = {}
    same: dict[int, int] = {}
    twins: dict[Slot, Slot] = {}
    for step in script.steps:
        needed = script.closure(step.needs, without=script.account)
        writes = [same.get(e, e) for e in needed if not script.steps[e].is_read]
        # A transfer needs two accounts.
        if len(set(writes)) == len(writes):
            for slot in step.slots:
                slot.options = [_folded(each, same, twins) for each in slot.options]
        signature = _signature(step, is_account=step.index in script.account)
        if step.is_read:
            # A page that is read again may show what was written in between.
            signature = (
                signature,
                len(firsts),
                step.session,
                tuple(each.origin for each in step.slots),
            )
        first = (pages if step.is_read else firsts).setdefault(signature, step)
        if fields := _other_fields(step, first, writes):
            first = firsts.setdefault((signature, fields), step)
        if first is not step:
            script.repeats.add(step.index)
            _type_alike(step, first)
            first.later_answers = [*first.later_answers[:1], step.answer]
            # A user may not change the record of another.
            authors = [{same.get(e, e) for e in script.author(each)} for each in (first, step)]
            if authors[0] != authors[1] and step.index not in script.account:
                continue
            same[step.index] = first.index
            twins |= zip(step.slots, first.slots, strict=True)
    script.sign_ups -= script.repeats


def _other_fields(step: Step, first: Step, needed: Collection[int]) -> tuple[object, ...]:
    """Return the fields for which a form is used again, as to close a task after renaming it."""
    if step.is_read:
        return ()
    pairs = list(zip(leaves(step.body), (each for _, each in leaves(first.body)), strict=True))
    changed = [(at, new, old) for (at, new), old in pairs if _recorded(new) != _recorded(old)]
    names_record = bool(needed)
    # One form may create a record without an id, and change it with one.
    ids = tuple(at for at, new, old in changed if _is_given(new) and _is_constant(old))
    if ids and first.index in needed:
        return ids
    if typed := [(at, old) for at, new, old in changed if _is_typed(new)]:
        is_other = all(
            _recorded(old) == "" or (names_record and not _is_typed(old)) for _, old in typed
        )
        return tuple(at for at, _ in typed if is_other)
    return tuple(at for at, new, _ in changed if names_record and _is_constant(new))


def _recorded(value: object) -> object:
    return (
        [each.recorded for each in slots_of([value])]
        if isinstance(value, Document)
        else getattr(value, "recorded", value)
    )


def _is_typed(value: object) -> bool:
    return any(isinstance(each.options[0], Unique) for each in slots_of([value]))


def _is_given(value: object) -> bool:
    return isinstance(value, Slot) and isinstance(value.origin, Given)


def _is_constant(value: object) -> bool:
    return all(isinstance(each.origin, Fixed) for each in slots_of([value]))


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


def _signature(step: Step, *, is_account: bool) -> object:
    """Return what two requests for the same operation have in common."""

    def mask(value: object) -> object:
        if isinstance(value, Document):
            return tuple(map(mask, value.pieces))
        if not isinstance(value, Slot):
            return value if isinstance(value, str) else None
        origin = value.origin
        if isinstance(origin, Given):
            return None
        is_word = len(value.options) == 1 and not str(value.recorded).lstrip("-")[:1].isdigit()
        return value.recorded if is_account or (is_word and value.recorded != "") else None

    body = tuple((*map(mask, place), mask(each)) for place, each in leaves(step.body))
    query = tuple((name, mask(each)) for name, each in step.query)
    # A PUT that chooses a new key is no repetition of one that names an old record.
    keys = tuple(isinstance(each.options[0], Unique) for each in slots_of(step.path))
    return step.door, step.label, keys, query, body, tuple(step.headers), len(step.slots)
