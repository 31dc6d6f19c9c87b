"""The renderer of an account, for every check of the data and for every output.

Its rows are an operation, the last right answer, the faults, the first wrong answer, and what the
replicas finally hold. An account that is built from a counterexample has only some of them.
"""

from collections.abc import Iterable, Iterator, Sequence

from planc_runtime.history.witness import Holding, Replica, Witness
from planc_runtime.results.story import Story, StoryFault
from planc_vocabulary.phrases import join_words

LAST_RIGHT, FINALLY = "last ok", "finally"
_CHECK_CLIENT = (
    "no read of the run returned anything that was written, so suspect the plan first: check that "
    "the client's read and write name the same key, and what the read `returns`"
)

Labelled = tuple[str, str]


def account_rows(story: Story, witness: Witness, requests: Iterable[str]) -> Iterator[Labelled]:
    """Yield the rows in the order of time. `requests` are the texts that the operation has sent."""
    right = witness.last_right
    if right and right.at < witness.sent:
        yield LAST_RIGHT, right.text
    yield "request", witness.call + (f"  (to {witness.node})" if witness.node else "")
    yield from (("request", each) for each in requests)
    yield "response", _response(witness)
    if right and right.at >= witness.sent:
        yield LAST_RIGHT, right.text
    absence, unharmed = without_fault(story, witness), losses_without_fault(story)
    if unharmed:
        yield "fault", unharmed + ("" if absence else "; the one above met:")
    if absence:
        yield "fault", absence
    yield from (("fault", fault_text(each, witness)) for each in story.faults)
    if story.other_faults:
        yield "fault", f"and {story.other_faults:,} more in between, which `-v` and the report list"
    yield from (("found", each) for each in story.found)
    if witness.span and witness.span[0] < witness.span[1]:
        first, last = witness.span
        yield "found", f"likewise for the others sent from {first:.3f} to {last:.3f} s"
    if absence and witness.is_never_read_back:
        yield "found", _CHECK_CLIENT
    yield from replica_rows(witness)


def _response(witness: Witness) -> str:
    if witness.answered is None:
        return f"{witness.outcome}  (sent at {witness.sent:.3f} s)"
    took = _duration(witness.answered - witness.sent)
    return f"{witness.outcome}  (at {witness.answered:.3f} s, after {took})"


# --- faults ---


def needs_no_fault(story: Story) -> bool:
    """Return whether an account's wrong answer came before the first fault of its run."""
    return story.witness is not None and not story.faults


def faults_in_brief(story: Story) -> str:
    """Return the `fault` rows of a story as one clause."""
    if needs_no_fault(story):
        return "the symptom needs no fault"
    named = [_with_period(each) for each in story.faults]
    if story.witness and without_fault(story, story.witness):
        return f"the symptom may need no fault; the last one before was {named[-1]}"
    if story.is_after_faults:
        return f"the symptom may need no fault; the last one before was {named[-1]}"
    if unharmed := losses_without_fault(story):
        return unharmed
    if story.other_faults:
        named.append(f"and {story.other_faults:,} more")
    return f"{'faults' if named[1:] else 'fault'}: {'; '.join(named)}" if named else ""


def without_fault(story: Story, witness: Witness) -> str:
    """Say that no fault lies between the right answer and the wrong one, if that is so."""
    if not story.faults:
        return "none had been injected, so the symptom needs no fault"
    is_earlier = all(e.end is not None and e.end < witness.right_at for e in story.faults)
    if is_earlier and witness.read_at is not None:
        return "none in between, so the symptom may need no fault; the last one before was:"
    return ""


def losses_without_fault(story: Story) -> str:
    """Say how many of several lost operations no fault can have hit, if any."""
    witness = story.witness
    if not (witness and witness.lost > 1 and story.faults and story.unharmed_losses):
        return ""
    sample = "" if len(witness.losses) == witness.lost else f"a sample of {len(witness.losses)} of "
    count = f"{story.unharmed_losses:,} of {sample}{witness.lost:,} lost writes"
    return f"{count} met no fault, so the failure may need none"


def _with_period(fault: StoryFault) -> str:
    text = fault.text + (f" ({fault.count} times)" if fault.count > 1 else "")
    if fault.end is None:
        text += f" from {fault.start:.3f} s on"
    elif fault.end - fault.start < 0.001:
        text += f" at {fault.start:.3f} s"
    else:
        text += f" from {fault.start:.3f} to {fault.end:.3f} s"
    return text


def fault_text(fault: StoryFault, witness: Witness | None = None) -> str:
    text = _with_period(fault)
    if witness and witness.answered is not None and fault.start >= witness.answered:
        text += f", {_duration(fault.start - witness.answered)} after the response"
    elif witness and fault.end is not None and fault.end < witness.sent:
        text += f", until {_duration(witness.sent - fault.end)} before the request"
    elif witness and witness.answered is not None and fault.count == 1:
        text += ", during the request"
    return text + "".join(f"; {each} was the leader" for each in fault.leaders)


def _duration(seconds: float) -> str:
    return f"{seconds * 1000:.0f} ms" if seconds < 1 else f"{seconds:.1f} s"


# --- replicas ---


def replica_rows(witness: Witness | None) -> list[Labelled]:
    """Return whether the write is lost or only stale on some nodes, and then their values."""
    if witness is None or not witness.replicas:
        return []
    rows = [(FINALLY, _extent(witness.replicas))]
    values: dict[str, list[str]] = {}
    for each in witness.replicas:
        if each.value and each.holding is not Holding.SILENT:
            values.setdefault(each.value, []).append(each.node)
    parts = [f"{_subject(nodes, 'returns', 'return')} {value}" for value, nodes in values.items()]
    if silent := _nodes(witness.replicas, Holding.SILENT):
        own = "their own" if silent[1:] else "its own"
        parts.append(f"{join_words(silent)} gave no answer of {own} to the final reads")
    parts += (
        f"{each.node} had returned {each.value} at {each.answered_at:.3f} s"
        for each in witness.replicas
        if each.value and each.answered_at is not None
    )
    return [*rows, (FINALLY, "; ".join(parts))] if parts else rows


def stale_copy(replicas: Sequence[Replica]) -> str:
    """Name the nodes that finally lack the write and those that have it, if there are both."""
    lacking, having = _nodes(replicas, Holding.LACKS), _nodes(replicas, Holding.HAS)
    newer = _nodes(replicas, Holding.REPLACED)
    if not lacking or not (having or newer):
        return ""
    what = "it or a later change" if newer else "it"
    others = _nodes(replicas, Holding.HAS, Holding.REPLACED)
    return f"stale on {join_words(lacking)}, while {_subject(others, 'has', 'have')} {what}"


def _extent(replicas: Sequence[Replica]) -> str:
    if stale := stale_copy(replicas):
        return stale
    everywhere = (
        "lost on every node" if replicas[1:] else f"lost on {replicas[0].node}, the only node"
    )
    if lacking := _nodes(replicas, Holding.LACKS):
        if len(lacking) == len(replicas):
            return everywhere
        return f"lost on every node that answered the final reads, which is {join_words(lacking)}"
    wrong = join_words(each.node for each in replicas if each.was_wrong) or "one node"
    if kept := [each.node for each in replicas if each.kept_it]:
        return f"stale on {wrong} for a time, but not lost: {join_words(kept)} later had it"
    if not _nodes(replicas, Holding.REPLACED):
        return "no node answered the final reads"
    if all(each.was_wrong for each in replicas):
        return f"{everywhere}, and overwritten since"
    return f"missing on {wrong}, and overwritten before any other node was read"


def _nodes(replicas: Sequence[Replica], *holdings: Holding) -> list[str]:
    return [each.node for each in replicas if each.holding in holdings]


def _subject(nodes: Sequence[str], singular: str, plural: str) -> str:
    return f"{join_words(nodes)} {plural if nodes[1:] else singular}"
