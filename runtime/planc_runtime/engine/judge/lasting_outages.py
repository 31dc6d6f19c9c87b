"""The verdict on requests that still got no service when the wait for a recovery ended."""

from planc_runtime.engine.record.recovery import Unserved
from planc_runtime.history.verdict import Result, Verdict
from planc_vocabulary.result_kinds import ResultKind

_AFTER_FAULTS = "requests that worked before the faults work again after them"
_AFTER_OVERLAPS = "the service works again after requests have overlapped"
_SEND_EARLIER = "inject the first fault later, or give the operation a larger share of the `mix`"
_DECLARE_ROLES = "if followers answer so by design, declare `role leader` in the service"
_PROVE_THE_NODE = (
    "give the workload a client for each node, and let it run before the first fault",
    _DECLARE_ROLES,
)
_NAME_THE_NODES = f"{_DECLARE_ROLES}, or name the other nodes in the workload's `nodes`"
_MAKE_IT_WORK = (
    "if the load uses something up, raise that limit; if the service declines such requests, name "
    "its answer with `fails when`"
)
_LOG_IN = "let planc log in, with a line such as `auth call account.log_in()` in the client"
_RESTART_LATER = "leave more time between the two faults, or test the first one alone"


def judge_outage(outage: Unserved) -> Verdict:
    """It is a failure, unless something else than the service may explain it."""
    result, measured, evidence = Result.FAILED, outage.symptom, list(outage.advice)
    if outage.was_unreliable or outage.may_be_declined:
        result = Result.INCONCLUSIVE
        evidence.insert(0, _NAME_THE_NODES if outage.is_unasked else _MAKE_IT_WORK)
        measured += (
            "; it did not work reliably before the first fault, so that may not be its cause"
            if outage.was_unreliable
            else "; a healthy service may also answer so, as when its queue is empty"
        )
    elif outage.is_unasked:
        result, evidence = Result.INCONCLUSIVE, list(_PROVE_THE_NODE)
        measured += "; that node had not served it before the fault, so it may never have worked"
    elif outage.is_untried:
        result, evidence = Result.INCONCLUSIVE, [_SEND_EARLIER]
        measured += "; it was first sent after a fault, so it may never have worked"
    elif outage.is_cut_short:
        result, evidence = Result.INCONCLUSIVE, [_RESTART_LATER]
        measured += ", so it may not recover by itself"
    elif outage.may_lack_session:
        result, evidence = Result.INCONCLUSIVE, [_LOG_IN, *evidence]
        measured += "; planc has no session, so it cannot tell whether a new login would help"
    if doubt := _doubt(outage):
        result, measured = Result.INCONCLUSIVE, f"{measured}, but {doubt}"
    if outage.bound is not None:
        line, seconds = outage.bound
        measured += f"; the wait ended early, because {line} allows {seconds:g} s for a recovery"
        if outage.is_stress_run:
            # The limit is one for the declared load, so a stress run cannot fail by it.
            result, measured = Result.INCONCLUSIVE, f"not decided in the stress run: {measured}"
    if outage.follows_stress_run:
        # A short wait is inconclusive, so the failure remains that of the stress run.
        result = Result.INCONCLUSIVE
        measured += "; the wait ended early, because the stress run has failed in the same way"
    wanted = _AFTER_FAULTS if outage.is_after_fault else _AFTER_OVERLAPS
    return Verdict(result, measured, wanted, evidence, dict(outage.data), ResultKind.NOT_SERVING)


def _doubt(outage: Unserved) -> str:
    if outage.is_unsent:
        return "that request never reached the service"
    # A busy host can cause silence, but no error.
    return outage.host_delay if outage.is_silent else ""
