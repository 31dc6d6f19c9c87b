"""The words for the writes that were not tested."""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from planc_runtime.clients.exchange_text import exchange_of
from planc_runtime.interfaces.client import Reply
from planc_runtime.plan.values.excerpts import excerpt
from planc_runtime.races.explain.finding_text import target_text
from planc_runtime.races.judge.accounting import Gap
from planc_runtime.races.record.answers import is_page
from planc_runtime.races.record.entries import BlockFacts
from planc_vocabulary.overlaps import UNTESTED
from planc_vocabulary.phrases import plural


def reason_of(gap: Gap, block: BlockFacts) -> str:
    if (entry := gap.refused) is None:
        return gap.reason
    line, response = block.headings[entry.location].line, _refusal(entry.reply)
    return f"{gap.reason} at {line}, where it gets {response}: correct the request"


def accepted_gap_texts(gaps: Sequence[Gap], block: BlockFacts) -> list[str]:
    return [text for text, _ in _by_reason(gaps, block)]


def open_gap_texts(gaps: Sequence[Gap], block: BlockFacts) -> Iterator[str]:
    if first := next((each for each in gaps if each.refused), None):
        # The other gaps may follow from this one, and an `allow` line would only hide its cause.
        yield f"not tested: {first.call}, because {reason_of(first, block)}"
        if others := {each.call for each in gaps} - {first.call}:
            yield f"{plural(len(others), 'other call')} went untested too, perhaps as a result"
        return
    for text, gap in _by_reason(gaps, block):
        target = target_text(gap.call, sorted(gap.tables) if gap.job_of else ())
        yield f'{text} (`allow {UNTESTED} {target} "REASON"` in the block accepts that)'


def _by_reason(gaps: Sequence[Gap], block: BlockFacts) -> Iterator[tuple[str, Gap]]:
    """Yield one text for each reason, with the first gap that has it."""
    groups = defaultdict(list)
    for gap in gaps:
        groups[reason_of(gap, block)].append(gap)
    for reason, own in groups.items():
        names = ", ".join(dict.fromkeys(each.call for each in own))
        yield f"not tested: {names}, because {reason}", own[0]


def _refusal(reply: Reply) -> str:
    """The start of a page is the same for each response, so its markup would say nothing."""
    reply = reply.last_step or reply
    if not is_page(reply):
        return excerpt(exchange_of(reply).response)
    status, location = str(reply.fields["status"]), reply.fields["headers"].get("location")
    if location:
        return excerpt(f"{status} to {location}")
    return excerpt(f"{status} ({reply.error})") if status == "200" and reply.error else status
