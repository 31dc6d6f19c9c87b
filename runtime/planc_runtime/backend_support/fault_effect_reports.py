"""Builders that turn a backend's counters into a report of whether an injected fault had an effect.

Each function selects the counters that matter for a fault, and supplies the explanation and the fix
for the case that all are zero. A backend that cannot count reports no effect and never guesses.
"""

from collections.abc import Iterable, Mapping

from planc_runtime.backend_support.disk_errors import REJECTED, Access
from planc_runtime.interfaces.fault_evidence import Effect
from planc_runtime.interfaces.fault_rules import DiskRule, LinkRule, Ports, ResourceRule
from planc_vocabulary.disk_outcomes import DiskOutcome

_NO_TRAFFIC = "no traffic crossed {where} during the fault; add a load that uses these links"
_NO_NEW_CONNECTION = (
    "no connection was opened over {where} during the fault, and open connections are not "
    "affected; use clients that reconnect"
)
_NO_OPEN_CONNECTION = (
    "no connection was open on {where}; use a client that keeps its connections open"
)
_NO_REPLY = "no reply crossed {where} during the fault; add a load that reaches these nodes"
_NO_REQUEST = (
    "no request on {where} was refused; increase the load or the share, and use HTTP/1 without TLS"
)
_NOT_QUEUED = "no packet was queued on {where}; increase the load or lower the rate"
_NOT_HIT = (
    "none of the {sent:,} packets on {where} was affected; increase the load or the probability"
)
_NO_SHORT_WRITE = "no write was short, because the first call that needed space could not be split"
_ONLY_ASKED = (
    "add a load that writes, or `allow idle-faults` if it stopped because it found no free space"
)
_NOT_SYNCED = "synced nothing during the fault; add a load whose writes it makes durable"
_NOT_WRITTEN = "wrote to no file in `{node.data}` during the fault; add a load that writes"
_NOT_READ = (
    "read no file in `{node.data}` during the fault; add a load that reads more than it keeps in "
    "memory, or restart it"
)
_NOT_ASKED = "never asked for its free space during the fault; let the fault last longer"
_DISK_COUNTERS = {
    "fill_disk_to": ("queries of the free space", "asked", _NOT_ASKED),
    "fail_writes": ("changes refused", REJECTED, _NOT_WRITTEN),
    "slow_reads": ("reads delayed", Access.READ, _NOT_READ),
    "slow_writes": ("writes delayed", Access.WRITE, _NOT_WRITTEN),
    "fail_fsync": ("syncs failed", "failed", _NOT_SYNCED),
    "slow_disk": ("syncs delayed", "delayed", _NOT_SYNCED),
}
"""For each capability: what is counted, the backend's counter, and the message for a zero."""

_LINK_COUNTERS = {
    "cut": ("packets", "cut off", _NO_TRAFFIC),
    "refuse": ("connections", "refused", _NO_NEW_CONNECTION),
    "refuse_requests": ("requests", "refused", _NO_REQUEST),
    "reset": ("connection endpoints", "reset", _NO_OPEN_CONNECTION),
    "forget": ("connections", "lost", _NO_OPEN_CONNECTION),
    "cut_replies": ("replies", "cut short", _NO_REPLY),
    "delay": ("packets", "delayed", _NO_TRAFFIC),
    "jitter": ("packets", "delayed", _NO_TRAFFIC),
    "loss": ("packets", "dropped", _NOT_HIT),
    "duplicate": ("packets", "duplicated", _NOT_HIT),
    "reorder": ("packets", "reordered", _NOT_HIT),
    "corrupt": ("packets", "corrupted", _NOT_HIT),
    "rate": ("packets", "held up", _NOT_QUEUED),
}
"""For each field of a rule: the unit that is counted, the name of the backend's counter, and the
message for a count of zero.
"""


def link_effect(rule: LinkRule, where: str, counts: Mapping[str, int]) -> Effect | None:
    """Return the effect of a link rule, or None if the rule is not a fault.

    `counts` uses the counter names above, and `sent` is the total number of packets.
    """
    faults = [counter for name, counter in _LINK_COUNTERS.items() if getattr(rule, name)]
    if not faults:
        return None
    sent, no_effect_message = counts.get("sent", 0), faults[0][2]
    if no_effect_message in (_NOT_HIT, _NOT_QUEUED) and not sent:
        no_effect_message = _NO_TRAFFIC
    effect_counts = {f"{label} {name}": counts.get(name, 0) for label, name, _ in faults}
    return Effect(effect_counts, no_effect_message.format(where=where, sent=sent))


def on_port(links: str, pairs: Iterable[tuple[str, str]], ports: Ports) -> str:
    """Describe the place of a fault on one port: "port 2380 of n1->n2"."""
    numbers = sorted({ports[host] for pair in pairs for host in pair if host in ports})
    return f"port {' or '.join(map(str, numbers))} of {links}"


def clock_effect(node: str, reads: int) -> Effect:
    no_effect_message = (
        f"{node} never read its wall clock during the fault, so the wrong time cannot affect it"
    )
    return Effect({"reads of the wrong time": reads}, no_effect_message)


def name_effect(node: str, unresolved: int) -> Effect:
    no_effect_message = f"{node} looked up no name during the fault; make it open new connections"
    return Effect({"failed name lookups": unresolved}, no_effect_message)


def power_cut_effect(node: str, seen: int, shortfall: str = "") -> Effect:
    no_effect_message = f"{node} had written nothing; add a load that writes before the power cut"
    return Effect({"earlier file changes and syncs": seen}, no_effect_message, shortfall)


def describe_disk_rule(rule: DiskRule) -> str:
    if rule.outcome is DiskOutcome.SHORT_WRITE:
        return "one write is short, and then the disk is full"
    if rule.outcome is not None:
        return "one write fails with ENOSPC" if rule.full else "one sync fails with EIO"
    delays = {"sync": rule.delay, "read": rule.read_delay, "write": rule.write_delay}
    parts = [
        "writes that need space fail with ENOSPC" if rule.refuses_space else "",
        f"{rule.used * 100:g}% of the disk is used" if rule.used else "",
        "every change fails with EROFS" if rule.read_only else "",
        *(f"every {call} takes {e * 1000:g} ms longer" for call, e in delays.items() if e),
        "every sync fails with EIO" if rule.fail_sync else "",
    ]
    return ", ".join(filter(None, parts))


def disk_effect(rule: DiskRule, node: str, counts: Mapping[str, int]) -> Effect:
    """Return the effect of a disk rule from a backend's counters."""
    if rule.full:
        effect_counts, shortfall = {"writes refused": counts.get("refused", 0)}, ""
        if rule.outcome is DiskOutcome.SHORT_WRITE:
            effect_counts["short writes"] = counts.get("shortened", 0)
            shortfall = "" if counts.get("shortened") else _NO_SHORT_WRITE
        # A query alone is no effect, because many services ask only for their metrics.
        fix = _ONLY_ASKED if counts.get("asked") else "add a load that writes"
        unmet = f"{node} wrote nothing that needs space during the fault; {fix}"
        return Effect(effect_counts, unmet, shortfall)
    counters = [each for name, each in _DISK_COUNTERS.items() if name in rule.capabilities]
    effect_counts = {label: counts.get(name, 0) for label, name, _ in counters}
    if rule.refuses_space:
        effect_counts["writes refused"] = counts.get("refused", 0)
    # Jitter can reduce a delay to nothing.
    return Effect(effect_counts, f"{node} {counters[0][2] if counters else 'met no delay'}")


def limit_effect(rule: ResourceRule, node: str, counts: Mapping[str, int]) -> Effect | None:
    """Return the effect of resource limits from the counters `starved`, `short` and `stopped`.

    A counter that the backend does not keep is absent from `counts`.
    """
    limits = [
        (rule.files, "starved", "calls without a descriptor",
         f"{node} opened no file or connection during the fault, and open ones are not affected; "
         "use clients that reconnect"),
        (rule.memory is not None, "short", "memory allocations refused",
         f"{node} never requested more memory than its limit; increase the load"),
        (rule.cpu is not None, "stopped", "times throttled",
         f"{node} never needed more than its CPU share; increase the load or lower the share"),
    ]  # fmt: skip
    active_limits = [
        (counts.get(name), label, no_effect_message)
        for requested, name, label, no_effect_message in limits
        if requested
    ]
    effect_counts = {label: count for count, label, _ in active_limits if count is not None}
    if not effect_counts or (
        len(effect_counts) < len(active_limits) and not any(effect_counts.values())
    ):
        return None
    return Effect(effect_counts, active_limits[0][2])
