"""Builders of the evidence that a clock, disk or resource fault was applied, from values read back
afterwards.
"""

import errno
from collections import Counter
from dataclasses import replace

from planc_runtime.backend_support import fault_effect_reports
from planc_runtime.backend_support.unsynced_changes import Loss, with_changes
from planc_runtime.interfaces.fault_evidence import (
    BYPASSED,
    Evidence,
    InjectionStatus,
    indeterminate,
    installed,
    skipped,
    sum_effects,
)
from planc_runtime.interfaces.fault_rules import DiskRule, ResourceRule
from planc_runtime.linux.host_faults.bypassing_writes import MAPPED
from planc_runtime.linux.host_faults.fault_rule_merging import State
lazy from planc_runtime.linux.host_faults.submitted_io import missed
lazy from planc_runtime.linux.host_faults.synced_writes import COUNTER

_LATER = "is not running; the fault applies from the first instruction of its next process"


def clock_set(name: str, state: State, reply: State | None) -> Evidence:
    wanted = state["words"]
    _, rate, offset = wanted
    description = f"wall clock {offset / 1e9:+.3f} s" + (
        f", gaining {rate / 2**32:+.2%} (timers are not affected)" if rate else ""
    )
    if reply is None:
        return installed(f"{name} is not running; its next process starts with its {description}")
    pids = reply["pids"]
    if reply["refused"] or not pids or any(text != wanted for text in reply["read"]):
        why = "; ".join(reply["refused"]) or "another value was read back"
        return indeterminate(f"{name}: {description} is not certain: {why}", pids=pids)
    return installed(
        f"{name}: {description}, read back from the memory of {_pids(pids)}",
        pids=pids, offset=offset / 1e9, drift=rate / 2**32,
    )  # fmt: skip


def disk_fault_applied(name: str, rule: DiskRule, reply: State | None) -> Evidence:
    if reply is None:
        return installed(f"{name} {_LATER}")
    described = fault_effect_reports.describe_disk_rule(rule)
    return installed(f"the calls of {name} are intercepted: {described}")


def disk_fault_healed(name: str, rule: DiskRule, counts: Counter[str]) -> Evidence:
    """Describe the calls that the fault affected while it was active."""
    effect = fault_effect_reports.disk_effect(rule, name, counts)
    if rule.full:
        text = f"{counts['refused']} writes of {name} during the fault were refused with ENOSPC"
        if counts["shortened"]:
            text += ", after a short write"
        if counts["asked"]:
            text += f"; {counts['asked']} queries found no free space"
    elif rule.delay or rule.fail_sync:
        affected = counts["failed"] if rule.fail_sync else counts["delayed"]
        text = (
            f"{counts['seen']} syncs of {name} during the fault, {affected} of them {_disk(rule)}"
        )
    else:
        text = f"the disk of {name} is healed: {effect.summary}"
    data = {what: counts[what] for what in ("seen", "delayed", "failed", "refused", "asked")}
    evidence = installed(text, **data)
    if bypass := _bypass(rule, counts):
        evidence = indeterminate(f"{text}; but {name} {bypass}", **data, **{BYPASSED: True})
    return replace(evidence, effect=effect)


def _bypass(rule: DiskRule, counts: Counter[str]) -> str:
    """Say how a node has written past a fault, if it has."""
    errors = {
        errno.ENOSPC: rule.refuses_space,
        errno.EROFS: rule.read_only,
        errno.EIO: rule.fail_sync,
    }
    if any(is_due and counts[missed(error)] for error, is_due in errors.items()):
        return (
            "made requests through `io_submit` that planc could not fail, as when another thread "
            "waits for their events; configure the service to use ordinary calls"
        )
    if rule.refuses_space and counts[MAPPED]:
        return (
            "took more space through a file that is mapped into memory, which planc cannot "
            "refuse; configure the service to use ordinary writes"
        )
    # A single error spares all other syncs anyway.
    if (rule.delay or rule.fail_sync) and rule.outcome is None and counts[COUNTER]:
        return (
            "synced through O_SYNC or O_DSYNC, which planc can neither delay nor fail; configure "
            "the service to call `fsync` or `fdatasync`"
        )
    return ""


def power_cut(name: str, loss: Loss | None) -> Evidence:
    """Return the evidence for a power cut."""
    if loss is None:
        return indeterminate(f"there is no journal of the unsynced writes of {name}")
    text = (
        f"{name} lost {loss.bytes} unsynced bytes in {loss.files} files and {loss.names} names"
        f" that no sync had made durable; {loss.seen} changes and syncs were seen"
    )
    data = {"files": loss.files, "bytes": loss.bytes, "names": loss.names}
    if loss.unseen:
        cut = indeterminate(f"{text}; unseen: {', '.join(loss.unseen)}", **data)
    else:
        cut = installed(text, **data) if loss.seen else indeterminate(text, **data)
    return with_changes(cut, name, loss)


def limit_applied(name: str, state: State, reply: State | None) -> Evidence:
    """Return the evidence for a limit that was applied."""
    if reply is None:
        return installed(f"{name} {_LATER}")
    match state["what"]:
        case "cpu":
            return installed(f"{name} is stopped whenever it has used more than {_share(state)}")
        case "files":
            return _descriptor_limit(name, reply["limits"])
        case _:
            return _memory_limit(name, reply["limits"], state["limit"])


def limit_removed(name: str, rule: ResourceRule, what: str, reply: State | None) -> Evidence:
    """Return the evidence for a limit that was removed."""
    if reply is None:
        return skipped(f"{name} is no longer running")
    if what == "cpu":
        return _cpu_share(name, rule.cpu or 0.0, reply)
    limits = ", ".join(f"{row[0]}: {row[1]}" for row in reply["limits"])
    return installed(f"{name}: limits read back {limits or 'as they were'}")


def weakest(proofs: list[Evidence]) -> Evidence:
    """Combine several pieces of evidence into one, which has the weakest status among them."""
    if not proofs:
        return skipped("nothing was requested")
    order = (InjectionStatus.SKIPPED, InjectionStatus.INDETERMINATE, InjectionStatus.INSTALLED)
    weakest = min((proof.hold for proof in proofs), key=order.index)
    data = {name: value for proof in proofs for name, value in proof.data.items()}
    effect = sum_effects([proof.effect for proof in proofs])
    return Evidence(weakest, "; ".join(proof.proof for proof in proofs), data, effect)


def _descriptor_limit(name: str, rows: list[list[int]]) -> Evidence:
    """Check the kernel's condition: an open fails unless the lowest free number is below the
    limit.
    """
    description = ", ".join(f"pid {pid} may have {limit} and has them" for pid, limit, _ in rows)
    holds = bool(rows) and all(limit <= lowest for _, limit, lowest in rows)
    return (installed if holds else indeterminate)(
        f"{name}: descriptors: {description}", limits=rows
    )


def _memory_limit(name: str, rows: list[list[int]], wanted: int) -> Evidence:
    description = ", ".join(
        f"pid {p} has {used >> 20} of {limit >> 20} MiB" for p, limit, used in rows
    )
    holds = bool(rows) and all(0 <= limit <= wanted for _, limit, _ in rows)
    return (installed if holds else indeterminate)(
        f"{name}: private memory: {description}", limits=rows
    )


def _cpu_share(name: str, share: float, reply: State) -> Evidence:
    """Report the CPU share that was reached. A node without stops needed less than its share."""
    reached = reply["used"] / reply["seconds"] if reply["seconds"] else 0.0
    text = (
        f"{name} used {reached:.1%} of a core in {reply['seconds']:.2f} s, {share:.0%} granted;"
        f" stopped {reply['stops']} times"
    )
    return installed(text, reached=reached, stops=reply["stops"])


def _disk(rule: DiskRule) -> str:
    faults = []
    if rule.delay:
        faults.append(f"delayed by {rule.delay * 1000:g} ms")
    if rule.fail_sync:
        faults.append("failed with EIO")
    return " and ".join(faults)


def _share(state: State) -> str:
    return f"{state['share']:.0%} of a core"


def _pids(pids: list[int]) -> str:
    return f"{'pids' if len(pids) > 1 else 'pid'} {', '.join(map(str, pids))}"
