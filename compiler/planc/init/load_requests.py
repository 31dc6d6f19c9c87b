"""The requests from which a load is learned: those of a recorded plan, or guessed ones.

The recorded plan has decided which recorded values a plan may have. Its load gets no others, so no
replay of the learner can bring a private value back.
"""

from copy import deepcopy
from dataclasses import replace

from planc.init.binding.accounts import share_account
from planc.init.binding.binder import unfolded_requests
from planc.init.binding.credentials import Credentials
from planc.init.binding.made_up_values import MadeUpValues
from planc.init.binding.repetitions import fold_repetitions
from planc.init.binding.shapes import shape_of
from planc.init.binding.steps import (
    BoundRequests,
    Credential,
    Fixed,
    Given,
    MadeUp,
    Repeat,
    Slot,
    Unique,
)
from planc.init.recorded_plan.replayed_recording import ReplayedRecording
from planc.init.recording.exchanges import Recording
from planc.init.recording.survey.request_templates import INTEGER


def guessed_requests(guesses: Recording) -> BoundRequests:
    """All values are planc's own, so not even a password is a secret."""
    bound = unfolded_requests(guesses.exchanges, guesses.notes, Credentials({}))
    for slot in bound.slots:
        for option in slot.options:
            if isinstance(option, Credential):
                slot.options[slot.options.index(option)] = Fixed(slot.recorded)
    share_account(bound)
    fold_repetitions(bound)
    return bound


def recorded_requests(replayed: ReplayedRecording) -> BoundRequests:
    replayed = deepcopy(replace(replayed, actions=None))
    bound, steps = replayed.bound, [request.step for request in replayed.requests]
    bound.is_recorded = True
    bound.omitted = {step.index for step in bound.steps if step not in steps}
    made_up = MadeUpValues()
    for request in replayed.requests:
        step = request.step
        step.path = request.bound_path
        # A plan gives a job twice its delay.
        step.job_delay = max(request.slow_jobs.values(), default=0) / 2
        # Without restores, a recorded plan keeps all texts of a write if it needs several of them.
        has_free_text = any(
            isinstance(slot.origin, MadeUp) and isinstance(slot.proposed, Unique)
            for slot in step.slots
        )
        for slot in step.slots:
            _keep_own_options(slot, replayed)
            is_kept = slot.is_choice or isinstance(slot.origin, Credential)
            if not (is_kept and isinstance(slot.proposed, Unique)):
                _vary(slot)
            elif slot in step.path or not has_free_text:
                slot.choose(replace(slot.proposed, shape=made_up.like(slot.proposed.shape)))
    share_account(bound)
    fold_repetitions(bound)
    return bound


def _keep_own_options(slot: Slot, replayed: ReplayedRecording) -> None:
    """Keep the recorded plan's origin, and the earlier text that the slot mentions if that now
    varies.
    """
    own = slot.origin
    mentions = (option for option in slot.options if isinstance(option, Repeat))
    slot.options = [
        replayed.templates.get(own, own) if isinstance(own, Given) else own,
        *(mention for mention in mentions if isinstance(mention.slot.origin, Unique)),
    ]


def _vary(slot: Slot) -> None:
    """Put a number into a typed text, and into each later mention of that text."""
    own, proposed = slot.origin, slot.proposed
    if not isinstance(proposed, Unique):
        if not (isinstance(proposed, Given) and isinstance(own, Given)):
            slot.choose(slot.options[-1])
    elif proposed.shape == INTEGER:
        slot.choose(proposed)
    elif isinstance(own, Fixed) and (shape := shape_of(str(own.value))):
        slot.choose(replace(proposed, shape=shape))
