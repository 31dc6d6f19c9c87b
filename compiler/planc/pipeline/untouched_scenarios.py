"""The scenarios that an edit of other scenarios cannot have changed, in a plan with configurations.

Such a plan is analysed once for each configuration. `planc diff` analyses these scenarios only in
the first one, which still shows their errors and the libraries that they use.
"""

from collections import Counter

from planc.syntax import nodes as n


def untouched_scenarios(old: n.File, new: n.File) -> tuple[set[int], set[int]]:
    """Return the offsets of these scenarios in each version of a plan."""
    if not (old.header and old.header.loops and old.source and new.source):
        return set(), set()
    before, after = _scenarios(old, old.source.text), _scenarios(new, new.source.text)
    if _frame(old, old.source.text) != _frame(new, new.source.text):
        return set(), set()
    counts = Counter(before.values()), Counter(after.values())
    same = {text for text, count in counts[0].items() if count == counts[1][text] == 1}
    return (
        {start for start, text in before.items() if text in same},
        {start for start, text in after.items() if text in same},
    )


def _scenarios(file: n.File, text: str) -> dict[int, str]:
    spans = (each.span for each in file.declarations if isinstance(each, n.Scenario))
    return {span.start: text[span.start : span.end] for span in spans}


def _frame(file: n.File, text: str) -> list[str]:
    """Return the pieces of text between the scenarios."""
    pieces, position = [], 0
    for start, scenario in _scenarios(file, text).items():
        pieces.append(text[position:start].strip())
        position = start + len(scenario)
    return list(filter(None, (*pieces, text[position:].strip())))
