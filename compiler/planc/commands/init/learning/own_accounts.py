"""The division of a recording's writes between one shared session and flows with their own users.

A shared session is cheap, and its reads can check the API. It cannot repeat a sign-up, or what a
user does only once, such as following another. Those writes are learned again, as a second lesson.
"""

from __future__ import annotations

from planc.commands.init.binding.steps import Step
from planc.commands.init.learning.lessons import Lesson


def wanted_writes(lesson: Lesson) -> frozenset[int]:
    """Return what the second lesson should check. Its steps have the same indexes."""
    script = lesson.script
    sign_ups = {script.steps[each].form: each for each in sorted(script.created, reverse=True)}
    settled = {*script.account, *script.logins, *script.created, *script.repeats}
    for step in (each.step for each in lesson.writes if not each.overwrites):
        # The clients of one session would check out each other's carts.
        has_state = any(not script.steps[each].is_read for each in step.after)
        settled |= set() if has_state or _repeats_set_up(lesson, step) else {step.index}
    others = (e.index for e in script.steps if not e.is_read and e.index not in settled)
    return frozenset([*sign_ups.values(), *others] if sign_ups else ())


def hand_over(shared: Lesson, own: Lesson) -> None:
    """Take the writes that the second lesson checks out of the first."""
    taken = {each.step.index for each in own.writes}
    shared.writes = [each for each in shared.writes if each.step.index not in taken]
    keep_login_repeatable(shared)
    lists = {each.listing.step.index for each in own.writes if each.listing}
    own.reads = {index: each for index, each in own.reads.items() if index in lists}
    needed = own.script.closure(taken.intersection(own.session.steps) - {*shared.session.steps})
    for step in (e.step for e in own.session.calls if e.step.index not in shared.session.steps):
        if needed and step.is_read and step.needs <= {*needed}:
            needed.append(step.index)
    own.session.calls = [each for each in own.session.calls if each.step.index in needed]
    shared.session.refused = [e for e in shared.session.refused if e[0].index not in needed]
    known = {*shared.session.steps, *(step.index for step, _ in shared.session.refused)}
    own.session.refused = [each for each in own.session.refused if each[0].index not in known]


def keep_login_repeatable(lesson: Lesson) -> None:
    """Drop the requests for which a new login would fail, unless a checked write is among them."""
    if any(_repeats_set_up(lesson, each.step) for each in lesson.writes):
        return
    steps = lesson.script.steps
    lesson.reads = {k: v for k, v in lesson.reads.items() if not _repeats_set_up(lesson, steps[k])}
    lesson.preparations = [e for e in lesson.preparations if not _repeats_set_up(lesson, e)]
    for write in (each for each in lesson.writes if each.footprint.marks):
        write.reads = [each for each in write.reads if not _repeats_set_up(lesson, each.step)]
        if write.listing and _repeats_set_up(lesson, write.listing.step):
            write.listing = None
    for step in [e.step for e in lesson.session.calls if _repeats_set_up(lesson, e.step)]:
        lesson.session = lesson.session.without(step, "it needs a response that comes only once")


def _repeats_set_up(lesson: Lesson, step: Step) -> bool:
    """Return whether a step has a token or a cookie from a request that succeeds only once."""
    script = lesson.script
    single = {*script.created, *script.one_time}
    logins = [each for each in script.account if each not in single]
    is_signed_up = lesson.has_cookies and bool(script.account) and not logins
    return is_signed_up or not single.isdisjoint(script.closure([step.index, *logins]))
