"""Comparison of two versions of a mock service by the responses, failure rates and delays of its
routes.

A mock that fails less often or responds sooner is weaker, because some system passes with it that
did not pass before. Any other change is *different*.
"""

from itertools import combinations

from planc import model as m
from planc.tools.diff.change import DIFFERENT, STRONGER, Verdict, by_size, combine_verdicts
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.conditions import stricter_edit_caveats, strictness
from planc.tools.diff.normalization.canonical_form import Form
from planc_vocabulary.route_paths import may_overlap

_NO_DELAY: Form = ("=", "duration", 0)
_ONCE: Form = ("=", "number", 1)


def compare_mock_routes(differ: Differ, old: m.Mock, new: m.Mock) -> None:
    """Compare the routes of two mocks, matched by method and path."""
    # Of two equal routes, only the first answers.
    sides = [
        {(each.method, canon.of(each.path, {})): each for each in reversed(part.routes)}
        for canon, part in ((differ.old_canon, old), (differ.new_canon, new))
    ]
    for key in sorted({*sides[0], *sides[1]}, key=repr):
        a, b = sides[0].get(key), sides[1].get(key)
        if not differ.same(a, b, Scope()):
            verdict = _compare_replies(differ, a, b) if a and b else DIFFERENT
            differ.add(
                verdict,
                "mock",
                f"a route of `{new.name}`",
                a,
                b,
                caveat=stricter_edit_caveats.harsher_conditions,
                reason="" if a else "the service may already call it, and now gets another answer",
            )
    if _precedences(old) & {(b, a) for a, b in _precedences(new)}:
        differ.add(DIFFERENT, "mock", f"the order of the routes of `{new.name}`", old, new)


def _precedences(mock: m.Mock) -> set[tuple[object, object]]:
    """Return each pair of routes of which the first may take a request from the second."""
    routes = dict.fromkeys((each.method, str(each.path.value)) for each in mock.routes)
    return {(a, b) for a, b in combinations(routes, 2) if a[0] == b[0] and may_overlap(a[1], b[1])}


def _compare_replies(differ: Differ, old: m.MockRoute, new: m.MockRoute) -> Verdict:
    fails = [[each for each in route.replies if _is_failure(each)] for route in (old, new)]
    successes = [[each for each in route.replies if not _is_failure(each)] for route in (old, new)]
    if len(successes[0]) != len(successes[1]) or not differ.same(old.per, new.per, Scope()):
        return DIFFERENT
    shares = [sum(each.probability or 0.0 for each in side) for side in fails]
    verdicts = [by_size(shares[0], shares[1], STRONGER)]
    for a, b in zip(*successes, strict=True):
        if not differ.same(_plain(a), _plain(b), Scope()):
            return DIFFERENT
        counts = differ.forms(a.times, b.times, Scope())
        more = STRONGER if _is_error(a) else DIFFERENT
        verdicts.append(strictness.compare_amounts(counts[0] or _ONCE, counts[1] or _ONCE, more))
        delays = differ.forms(a.after, b.after, Scope())
        verdicts.append(
            strictness.compare_amounts(delays[0] or _NO_DELAY, delays[1] or _NO_DELAY, STRONGER)
        )
    found = [each for each in verdicts if each]
    verdict = combine_verdicts(found) if found else DIFFERENT
    # The share of failures says nothing about a failure that another one has replaced.
    before, after = (tuple(each.changed(probability=None) for each in side) for side in fails)
    kinds = differ.forms(before, after, Scope())
    is_replaced = bool(set(kinds[0]) - set(kinds[1]) and set(kinds[1]) - set(kinds[0]))
    return DIFFERENT if is_replaced else verdict


def _plain(reply: m.MockReply) -> m.MockReply:
    return reply.changed(after=None, times=None)


def _is_failure(reply: m.MockReply) -> bool:
    """Return whether a reply is an intermittent server error."""
    return bool(reply.probability) and _is_error(reply)


def _is_error(reply: m.MockReply) -> bool:
    status = reply.status.value if isinstance(reply.status, m.Constant) else 0
    fails = status is None or (isinstance(status, int) and status >= 500)
    return fails or reply.cut is not None
