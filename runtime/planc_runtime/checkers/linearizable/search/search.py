"""Budgeted linearizability search for any model, with exponential worst-case time.

It follows Wing and Gong, "Testing and Verifying Concurrent Objects" (1993), with the just-in-time
linearization and configuration cache of Lowe, "Testing for linearizability" (2017). A call is
linearized only when some call is about to return, and no configuration is visited twice. There are
four further optimizations:

- A read-only call is linearized as soon as the state allows it, which loses no solutions.
- A configuration without a choice is not cached.
- An indeterminate call may be linearized at any time after its invocation, or never. So a
  configuration is subsumed by an otherwise equal one that has used fewer of these calls.
- Among equal indeterminate calls the earliest is used first, so a count identifies the used ones.

The sets of used indeterminate calls cause the state explosion, so the first attempts discard most
of that information. The first keeps one set per configuration and forgets old configurations. If it
succeeds, it has found a linearization. If it gets stuck, the calls just before that point usually
refute the history by themselves (see `local_refutation`). The next attempt may reuse an
indeterminate call any number of times once the first of its kind was invoked. If it still gets
stuck, the history is invalid. Only what all attempts leave open is searched exhaustively.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from planc_runtime.checkers.budget import Budget, OutOfBudget
from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.models import Model
from planc_runtime.checkers.linearizable.search.call_preprocessing import PreparedCalls
from planc_runtime.checkers.linearizable.search.depth_first import CacheWidth, DepthFirstSearch
from planc_runtime.checkers.linearizable.search.local_refutation import excerpts, in_any_state

_BUDGET_DIVISOR = 4
"""One attempt may spend the remaining budget divided by this number."""
_PATIENCE = 2_000
"""The number of configurations without progress after which a local refutation is tried."""


@dataclass(frozen=True, slots=True)
class Refutation:
    """Proof that no linearization exists: `call` cannot return in any order of the calls before
    it.
    """

    call: Call
    model: Model
    calls: Sequence[Call]
    """The calls that suffice for the proof under `model`."""


def search(model: Model, calls: Sequence[Call], budget: Budget) -> Refutation | None:
    """Return None if the calls of one object are linearizable, or else where the search got stuck.

    Raises OutOfBudget if neither can be shown.
    """
    prepared = PreparedCalls(model, calls, budget)
    share = _share(budget)
    attempt = DepthFirstSearch(prepared, share, CacheWidth.ONE)
    try:
        found = attempt.run(_PATIENCE)
        if found is None or (found is False and attempt.incomplete):
            shown = refute_locally(model, calls, attempt.returns[attempt.deepest].call, budget)
            if shown is not None:
                return shown
            found = attempt.run()
    except OutOfBudget:
        found = None
    finally:
        budget.spent += share.spent
    if found:
        return None
    if found is False and not attempt.incomplete:
        return _stuck(attempt, model, calls)
    return _search_further(prepared, model, calls, budget)


def _search_further(
    prepared: PreparedCalls, model: Model, calls: Sequence[Call], budget: Budget
) -> Refutation | None:
    """Continue with more thorough attempts after the first one was undecided."""
    if prepared.groups:
        for cache_width in (CacheWidth.UNLIMITED, CacheWidth.SOME):
            if cache_width is CacheWidth.UNLIMITED and not model.bounded:
                continue
            share = _share(budget)
            attempt = DepthFirstSearch(prepared, share, cache_width)
            try:
                found = attempt.run()
            except OutOfBudget:
                continue
            finally:
                budget.spent += share.spent
            if found and cache_width is not CacheWidth.UNLIMITED:
                return None
            if not found and not attempt.incomplete:
                return _stuck(attempt, model, calls)
    attempt = DepthFirstSearch(prepared, budget, CacheWidth.ALL)
    return None if attempt.run() else _stuck(attempt, model, calls)


def _share(budget: Budget) -> Budget:
    return budget.part((budget.states - budget.spent) // _BUDGET_DIVISOR)


def _stuck(attempt: DepthFirstSearch, model: Model, calls: Sequence[Call]) -> Refutation:
    return Refutation(attempt.returns[attempt.deepest].call, model, calls)


def refute_locally(
    model: Model, calls: Sequence[Call], stuck: Call, budget: Budget
) -> Refutation | None:
    """Return a refutation that uses only the calls just before `stuck`.

    Return None if there is none, or if it would need too many calls.
    """
    if in_any_state(model, ()) is None:
        return None
    for excerpt in excerpts(model, calls, stuck):
        any_state = in_any_state(model, excerpt)
        assert any_state is not None
        share = _share(budget)
        try:
            shown = search(any_state, excerpt, share)
        except OutOfBudget:
            continue
        finally:
            budget.spent += share.spent
        if shown is not None:
            return shown
    return None
