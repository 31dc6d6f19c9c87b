"""Retry loops that block a node's event loop until a fault has ended.

A blocking call normally moves only the node's own time ahead, and the world follows when the
callback has returned. A callback that retries until a fault ends would never return. So when a node
sleeps after a fault has denied it something, the rest of the world runs inside that call.

Such calls nest like any others: of two nodes that wait at once, the first goes on only after the
second. Where that would hide the end of its fault from it, the scenario is skipped.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from planc_runtime.backends.sim.refusing import refuse
from planc_runtime.backends.sim.trouble import ProcessGone

if TYPE_CHECKING:
    from planc_runtime.backends.sim.process import Process

SPINS = 1_000
"""Failed calls at one instant after which a node is taken to retry without sleeping."""
SPIN = 0.005
"""Virtual seconds that each further failed call takes."""
_HELP = "retry with `await asyncio.sleep`, or in a thread, or run the plan with --on local"


def sleep(process: Process, seconds: float) -> None:
    """Do what `time.sleep` does."""
    if not _blocks_event_loop(process) or not seconds:
        process.occupy(seconds)
    elif process.has_threads and not process.machine.is_denying:
        process.threads.run_for(seconds)
    else:
        process.occupy(seconds)
        catch_up(process)


def denied(process: Process) -> None:
    """Let time pass for a node that repeats a failing call without ever sleeping."""
    if not process.loop.behaviour.blocking_retries:
        return
    at, count = process.spins
    count = count + 1 if at == process.now() else 1
    if count > SPINS:
        sleep(process, SPIN)
    process.spins = process.now(), count


def catch_up(process: Process) -> bool:
    """Run the world up to the node's own time if it waits for a fault to end; say if it ran."""
    machine, loop = process.machine, process.loop
    if not (machine.is_denying and _blocks_event_loop(process)):
        return False
    before, process.denials = process.denials, machine.denials
    if before == process.denials:
        return False
    until, nested = process.now(), loop.suspensions + 1
    lead = until - loop.now
    loop.run_beside(process)
    if process.dead:
        raise ProcessGone
    if loop.suspensions > nested and loop.now > until + lead:
        _report_lateness(process, loop.now - max(until, machine.healed_at) > lead)
    return True


def _blocks_event_loop(process: Process) -> bool:
    """Say whether a node's callback runs; its import runs inside a step of the scenario."""
    loop = process.loop
    if not (process.is_node and loop.behaviour.blocking_retries and loop.active is process):
        return False
    return not process.has_threads or process.threads.running is None


def _report_lateness(process: Process, missed_heal: bool) -> None:
    if missed_heal and not process.machine.is_denying:
        refuse(process, "end a time.sleep() while another node blocks in a retry loop", _HELP)
    remark = f"time.sleep() of {process.name} lasted until another node's retry loop had ended"
    if remark not in process.loop.background.told:
        process.loop.background.told.append(remark)
