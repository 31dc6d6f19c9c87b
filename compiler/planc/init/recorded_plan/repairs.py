"""The changes that may make a refused request work, because a recording does not show all."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from copy import deepcopy
from functools import partial
from itertools import islice

from planc.init.binding.missing_origins import propose_missing_origins, spare_headers
from planc.init.binding.replay import Refusal
from planc.init.binding.steps import Fixed, Given, Pieces, RelativeDate
from planc.init.recorded_plan.player import Player
from planc.init.recorded_plan.replayed_recording import ReplayedRecording, ReplayedRequest

_MAX_REPAIRS = 12
_Repair = Callable[[ExitStack], None]
"""Changes a recording, and registers how to undo that."""


def repair(
    replayed: ReplayedRecording,
    player: Player,
    request: ReplayedRequest,
    attempt: Callable[[], Refusal | None],
) -> bool:
    """Keep the first change with which an attempt succeeds, and return whether there is one."""
    propose_missing_origins(player.replayer, request.step)
    for change in islice(_repairs(replayed, player, request), _MAX_REPAIRS):
        with ExitStack() as undo:
            change(undo)
            if attempt() is None:
                undo.pop_all()
                return True
    return False


def _repairs(
    replayed: ReplayedRecording, player: Player, request: ReplayedRequest
) -> Iterator[_Repair]:
    step, working = (
        request.step,
        {each.step.index for each in replayed.requests if not each.refusal},
    )
    if step.spare_cookies and "cookie" not in step.headers:
        yield partial(_add_headers, replayed, request, {"cookie": step.spare_cookies})
    for headers in spare_headers(player.replayer, step):
        yield partial(_add_headers, replayed, request, headers)
    yield partial(_wait, request)
    for slot in step.slots:
        is_computed = isinstance(slot.origin, Given | RelativeDate)
        for option in slot.options[1:]:
            is_given = isinstance(option, Given) and option.step in working
            if is_given or (is_computed and option == Fixed(slot.recorded)):
                yield partial(slot.try_out, option)


def _wait(request: ReplayedRequest, undo: ExitStack) -> None:
    undo.callback(setattr, request, "must_wait", False)
    request.must_wait = True


def _add_headers(
    replayed: ReplayedRecording, first: ReplayedRequest, headers: dict[str, Pieces], undo: ExitStack
) -> None:
    for request in replayed.requests[replayed.requests.index(first) :]:
        if (request.user, request.step.entry_point) == (first.user, first.step.entry_point):
            undo.callback(setattr, request.step, "headers", request.step.headers)
            # Each request decides by itself whether it needs a recorded value.
            request.step.headers = deepcopy(headers) | request.step.headers
