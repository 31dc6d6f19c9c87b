"""The choice of the texts that get a `unique_number()`.

A service refuses a second project with one name, and ignores a second equal tag. With constant
texts, no trial would overlap two different ones, or reach a quota.
"""

from collections.abc import Iterator, Mapping
from contextlib import ExitStack

from planc.init.binding.shapes import shape_of
from planc.init.binding.steps import Given, MadeUp, Slot, TextPart, Unique
from planc.init.recorded_plan.player import Moment, Player
from planc.init.recorded_plan.replayed_recording import (
    Purpose,
    ReplayedRecording,
    ReplayedRequest,
    words_of,
)
from planc.init.recorded_plan.running_stack import Effect
from planc.init.recording.survey.request_templates import NUMBER
from planc_host.secret_variables import PASSWORD_FIELD

_MAX_SINGLES = 3


def varied_texts(
    replayed: ReplayedRecording, player: Player, ends: Mapping[ReplayedRequest, Moment]
) -> dict[Slot, Unique]:
    """`ends` has the moment after each write. Raises NotRestored."""
    found: dict[object, Unique] = {}
    for request, end in ends.items():
        is_account = any(PASSWORD_FIELD.search(slot.name) for slot in request.step.body_slots)
        if request.purpose is Purpose.WRITE and request.effect and not is_account:
            found |= _needed_variants(replayed, player, request, end)
    made_up = (slot for slot in replayed.bound.slots if isinstance(slot.origin, MadeUp))
    return {slot: found[slot.recorded] for slot in made_up if slot.recorded in found}


def _needed_variants(
    replayed: ReplayedRecording, player: Player, request: ReplayedRequest, end: Moment
) -> dict[object, Unique]:
    """Return the variants with which a repetition does more than one with the same texts."""

    def effect_with(variants: Mapping[object, Unique]) -> Effect:
        player.return_to(end)
        with ExitStack() as undo:
            for slot in request.step.slots:
                if slot.recorded in variants and isinstance(slot.origin, MadeUp):
                    slot.try_out(variants[slot.recorded], undo)
            refusal = player.send_all([*map(replayed.request_at, request.own_pages), request])
        return frozenset() if refusal else request.effect & player.effect_since(end)

    variants = dict(_possible_variants(replayed, request))
    if not variants or (unvaried := effect_with({})) == request.effect:
        return {}
    singles = [{text: variant} for text, variant in variants.items() if len(variants) > 1]
    choices = [variants, *singles[:_MAX_SINGLES]]
    return next((choice for choice in choices if effect_with(choice) > unvaried), {})


def _possible_variants(
    replayed: ReplayedRecording, request: ReplayedRequest
) -> Iterator[tuple[object, Unique]]:
    """Yield the recorded texts that a request is the first to send, each with its template."""
    step, steps = request.step, replayed.bound.steps
    earlier = {slot.recorded for other in steps[: step.index] for slot in other.slots}
    origins = (slot.origin for slot in replayed.bound.slots)
    sources = (origin.source for origin in origins if isinstance(origin, Given))
    labels = {source.label for source in sources if isinstance(source, TextPart)}
    for slot in step.slots:
        origin = slot.origin
        if not isinstance(origin, MadeUp) or slot.recorded in earlier or slot.is_binary:
            continue
        shape = shape_of(origin.value) if isinstance(origin.value, str) else None
        # A pattern that finds an id beside the text must still match.
        keeps_label = slot.recorded not in labels or shape == f"{origin.value}{NUMBER}"
        if shape and keeps_label and not _is_referred_to(replayed, slot):
            yield slot.recorded, Unique(step.index, shape)


def _is_referred_to(replayed: ReplayedRecording, slot: Slot) -> bool:
    """Return whether a text is also sent in a path or in another form, such as its slug."""
    assert isinstance(slot.origin, MadeUp)
    words = words_of(slot.origin.value)
    for step in replayed.bound.steps:
        if any(words & words_of(part) for part in step.path if isinstance(part, str)):
            return True
        others = (other.recorded for other in step.slots if isinstance(other.origin, MadeUp))
        longer = {text for text in others if words_of(slot.recorded) <= words_of(text)}
        if longer - {slot.recorded} and slot not in step.slots:
            return True
    return False
