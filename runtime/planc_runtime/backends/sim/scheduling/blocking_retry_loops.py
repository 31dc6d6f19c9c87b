"""Handling of simulated nodes that block in a retry loop, so that virtual time advances and faults
can heal.

A blocking call normally advances only the node's own time, and the simulation catches up after the
callback returns. A callback that retries until a fault is healed would never return. When a node
sleeps after a fault has made one of its calls fail, the rest of the simulation therefore runs
nested inside that sleep.

If two nodes wait at once, the first resumes only after the second. If that would hide the healing
of its fault from the first, the scenario is refused.
"""

from planc_host.platform_support import ON_LOCAL
from planc_runtime.backends.sim.halt_errors import ProcessGone
from planc_runtime.backends.sim.unsupported import raise_unsupported
lazy from planc_runtime.backends.sim.processes.process import Process

BUSY_RETRY_CALLS = 1_000
"""Number of failed calls at one instant after which a node counts as retrying without sleep."""
BUSY_RETRY_DELAY = 0.005
"""Virtual seconds that each further failed call takes."""
_HELP = f"retry with `await asyncio.sleep`, or in a thread, or run the plan with {ON_LOCAL}"


def sleep(process: Process, seconds: float) -> None:
    """Implement `time.sleep`."""
    if not _blocks_event_loop(process) or not seconds:
        process.occupy(seconds)
    elif process.has_threads and not process.host.is_denying:
        process.threads.run_for(seconds)
    else:
        process.occupy(seconds)
        catch_up(process)


def denied(process: Process) -> None:
    """Advance time for a node that repeats a failing call without sleeping."""
    at, count = process.spins
    count = count + 1 if at == process.now() else 1
    if count > BUSY_RETRY_CALLS:
        sleep(process, BUSY_RETRY_DELAY)
    process.spins = process.now(), count


def catch_up(process: Process) -> bool:
    """Run the simulation up to the node's time if it waits for a heal. Returns whether it ran."""
    host, loop = process.host, process.loop
    if not (host.is_denying and _blocks_event_loop(process)):
        return False
    before, process.denials = process.denials, host.denials
    if before == process.denials:
        return False
    until, nested = process.now(), loop.suspensions + 1
    duration = until - loop.now
    loop.run_nested(process)
    if process.dead:
        raise ProcessGone
    if loop.suspensions > nested and loop.now > until + duration:
        _report_lateness(process, loop.now - max(until, host.healed_at) > duration)
    return True


def _blocks_event_loop(process: Process) -> bool:
    """Return whether the node's event loop is running. Its import runs in a scenario step
    instead.
    """
    loop = process.loop
    if not (process.is_node and loop.active is process):
        return False
    return not process.has_threads or process.threads.running is None


def _report_lateness(process: Process, missed_heal: bool) -> None:
    if missed_heal and not process.host.is_denying:
        raise_unsupported(
            process, "end a time.sleep() while another node blocks in a retry loop", _HELP
        )
    notice = f"time.sleep() of {process.name} lasted until another node's retry loop had ended"
    if notice not in process.loop.background.remarks:
        process.loop.background.remarks.append(notice)
