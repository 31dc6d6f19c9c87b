"""Creation of the plan's own account in place of the recorded one.

A sign-up succeeds only once, so it cannot be probed afterwards. Its attempts begin with everything
made up, and go on with the fewest recorded values, such as only an invitation code.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack

from planc.commands.init.binding.replay import Refusal
from planc.commands.init.binding.steps import Script, Step, slots_of
from planc.commands.init.learning.concealment import Concealment, undecided
from planc.commands.init.recording.survey.request_templates import LOGIN

_MAX_ATTEMPTS = 12
_LOGIN_VALUES = 2
"""The most values that a usual login has besides its password."""


def sign_up(
    script: Script, step: Step, concealment: Concealment, attempt: Callable[[], Refusal | None]
) -> bool:
    """Return whether a step has succeeded with made-up values, which later steps then use too."""
    if LOGIN.search(step.route):
        return False
    others = [each for each in script.steps if each.index not in script.account]
    shared = undecided(e for one in others for each in one.headers.values() for e in slots_of(each))
    # An administrator may create the account.
    shared |= undecided(slots_of(step.headers.get("authorization", ())))
    earlier = undecided(e for i in script.account if i < step.index for e in script.steps[i].slots)
    own = undecided([*slots_of(step.path), *step.body_slots])
    slots = undecided(step.slots)
    values = [e for e in slots if e not in earlier and (e in own or e not in shared)]
    has_login = step.index in script.sign_ups and step.index != script.account[-1]
    # Each attempt at what is really a login would count towards a lockout.
    attempts = _MAX_ATTEMPTS if has_login or len(values) > _LOGIN_VALUES else 1
    for replaced in itertools.islice(_subsets(values), attempts):
        with ExitStack() as undo:
            concealment.make_up((slot for each in replaced for slot in slots[each]), undo)
            if (refusal := attempt()) is None:
                undo.pop_all()
                concealment.rename(replaced, step.index)
                return True
        if refusal.page is None or refusal.page.status in (401, 429):
            break
    return False


def _subsets(values: Sequence[str]) -> Iterator[Sequence[str]]:
    for size in range(len(values), 0, -1):
        yield from itertools.combinations(values, size)
