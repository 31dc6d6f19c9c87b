"""The wait for one successful request before the first fault of a running system."""

from planc_host.polling import poll_async
from planc_runtime.engine.judge.rejected_load import any_success, describe_errors, requests_of_loads
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.errors import Inconclusive
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history import History

FIRST_SUCCESS_TIMEOUT = 5.0
"""Seconds for which the first fault of a running system waits for a request to succeed."""
_POLL_INTERVAL = 0.01


async def withhold_fault(history: History, phases: RunPhases, faults: ActiveFaults) -> None:
    """Raise Inconclusive instead of harming a running system for a load that cannot work."""
    if faults.all or not phases.workloads:
        return
    names, deadline = {e.name for e in phases.workloads}, phases.now() + FIRST_SUCCESS_TIMEOUT
    await poll_async(
        lambda: phases.load_since is None or any_success(requests_of_loads(history, names)),
        deadline=deadline,
        every=_POLL_INTERVAL,
        clock=phases.now,
    )
    if any_success(requests_of_loads(history, names)):
        return
    if ended := [each for each in requests_of_loads(history, names) if each.error]:
        message = f"no request succeeded, so no fault was injected: {describe_errors(ended)}"
        raise Inconclusive(message, help="check the client's credentials and paths")
