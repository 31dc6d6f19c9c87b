"""The account of the exits that a plan causes or allows, for a scenario that has not passed.

They may explain the failure, but a node that is restarted many times must not bury its text.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from planc_runtime.engine.monitor.unexpected_exits import NodeExit


def describe_expected_exits(exits: Sequence[NodeExit], shown: str) -> Iterator[str]:
    """Yield one entry for the exits that have the same cause and symptom, with the last of them.

    An entry quotes the end of the log, unless `shown` or an earlier entry has those lines. An exit
    that a restart policy covers is quoted only if it is the latest, and has no last message.
    """
    groups = defaultdict(list)
    for each in exits:
        if each.cause:
            groups[each.cause, each.status, each.symptom].append(each)
    for group in groups.values():
        last, nodes = group[-1], ", ".join(dict.fromkeys(each.node for each in group))
        is_new = any(line not in shown for line in last.last)
        is_quoted = is_new and (not last.restarted or (last is exits[-1] and not last.reason))
        count = f"{nodes} exited {len(group):,} times; the last: " if len(group) > 1 else ""
        text = f"{count}{last if is_quoted or not last.last else last.headline}"
        shown += text
        yield text
