"""What of a fault a system has met, in the same words on every backend that can count it.

A backend counts; here stands what its counts mean for a fault, what is said where they are 0, and
what would change that. Where nothing can be counted a backend gives no effect, and nobody guesses.
"""

from __future__ import annotations

from collections.abc import Mapping

from planc_runtime.interfaces.fault_evidence import Effect
from planc_runtime.interfaces.fault_rules import DiskRule, LinkRule, ResourceRule

_CROSS = "nothing crossed {where} meanwhile; a load that uses these links would meet it"
_CONNECT = (
    "nobody connected over {where} meanwhile, and connections that are open go on; clients that"
    " connect anew would meet it"
)
_RESET = "no connection was open on {where}; a client that keeps its connections would meet it"
_WAIT = "no packet had to wait on {where}; more load, or a lower rate, would meet it"
_CHANCE = "none of the {sent:,} packets on {where} was hit; more load, or a greater share, would be"

_OF_LINKS = {
    "cut": ("packets", "cut off", _CROSS),
    "refuse": ("connections", "refused", _CONNECT),
    "reset": ("ends of connections", "reset", _RESET),
    "delay": ("packets", "delayed", _CROSS),
    "jitter": ("packets", "delayed", _CROSS),
    "loss": ("packets", "dropped", _CHANCE),
    "duplicate": ("packets", "duplicated", _CHANCE),
    "reorder": ("packets", "reordered", _CHANCE),
    "corrupt": ("packets", "corrupted", _CHANCE),
    "rate": ("packets", "held up", _WAIT),
}
"""For each field of a rule: what it befalls, the name of a backend's count, and what to say where
that is 0."""


def of_links(rule: LinkRule, where: str, counts: Mapping[str, int]) -> Effect | None:
    """Return what a rule has done; `counts` are by the names above, and `sent` is all there was.

    None for a rule that is no trouble.
    """
    troubles = [words for name, words in _OF_LINKS.items() if getattr(rule, name)]
    if not troubles:
        return None
    sent, unmet = counts.get("sent", 0), troubles[0][2]
    if unmet in (_CHANCE, _WAIT) and not sent:
        unmet = _CROSS
    met = {f"{what} {name}": counts.get(name, 0) for what, name, _ in troubles}
    return Effect(met, unmet.format(where=where, sent=sent))


def of_clock(node: str, reads: int) -> Effect:
    unmet = f"{node} never read its wall clock meanwhile, and so cannot be misled by it"
    return Effect({"readings of the wrong time": reads}, unmet)


def of_names(node: str, unresolved: int) -> Effect:
    unmet = f"{node} looked no name up meanwhile; connections that begin anew would meet it"
    return Effect({"names not found": unresolved}, unmet)


def of_power_cut(node: str, seen: int) -> Effect:
    unmet = f"{node} had written nothing; a load that writes before the cut would meet it"
    return Effect({"changes and syncs of files before": seen}, unmet)


def of_disk(rule: DiskRule, node: str, counts: Mapping[str, int]) -> Effect:
    """Return what became of a node's calls: `refused`, `asked`, `delayed`, `failed`."""
    if rule.full:
        met = {
            "writes refused": counts.get("refused", 0),
            "questions for room answered with none": counts.get("asked", 0),
        }
        return Effect(
            met, f"{node} wrote nothing that needs room meanwhile; a load that writes would meet it"
        )
    what, name = ("syncs failed", "failed") if rule.fail_sync else ("syncs delayed", "delayed")
    unmet = f"{node} synced nothing meanwhile; a load that it makes durable would meet it"
    return Effect({what: counts.get(name, 0)}, unmet)


def of_limits(rule: ResourceRule, node: str, counts: Mapping[str, int]) -> Effect | None:
    """Return what limits have kept a node from: `starved`, `short`, `stopped`.

    What was not counted is not there.
    """
    limits = [
        (rule.files, "starved", "calls without a descriptor",
         f"{node} opened no file and no connection meanwhile, and what is open goes on;"
         " clients that connect anew would meet it"),
        (rule.memory is not None, "short", "requests for memory refused",
         f"{node} never asked for more memory than it may have; more load would meet it"),
        (rule.cpu is not None, "stopped", "times out of processor",
         f"{node} never wanted more than its share; more load, or a smaller share, would meet it"),
    ]  # fmt: skip
    found = [(counts.get(name), what, unmet) for asked, name, what, unmet in limits if asked]
    met = {what: count for count, what, _ in found if count is not None}
    if not met or (len(met) < len(found) and not any(met.values())):
        return None
    return Effect(met, found[0][2])
