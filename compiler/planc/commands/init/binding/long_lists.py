"""The queries with which a list may still give the id of a record that is beyond its first page."""

from __future__ import annotations

import re
from collections.abc import Iterator

from planc.commands.init.binding.steps import Fixed, Given, Script, Slot, Step, Unique, anchor_of
from planc.commands.init.recording.survey.request_templates import NUMBER

PAGE_SIZES = ("limit", "size", "per_page", "page_size", "pageSize", "perPage", "take")
_MAX_FIELDS = 3


def list_queries(script: Script, read: Step, creation: int) -> Iterator[Slot]:
    """Yield the fields to try: a search for the record, a larger page, and the last page."""
    users = [each for each in script.steps if read.index in each.needs]
    givens = (e.origin for e in script.slots if isinstance(e.origin, Given))
    anchors = {anchor_of(each) for each in givens if each.step == read.index}
    # A search would hide the other records, and need this one wherever the page is opened.
    if anchors <= {creation, None} and all(creation in script.records(each) for each in users):
        forms = re.findall(r"(?si)<form(?![^>]*method=.?post).*?</form", read.answer.text or "")
        names = re.findall(r"""<input[^>]*\sname=["']?([\w\[\]]+)""", "".join(forms))
        for name in dict.fromkeys([*names[:_MAX_FIELDS], "q", "search"]):
            yield Slot(name, "", [Unique(creation, NUMBER)])
    for name, value in (*((e, "1000") for e in PAGE_SIZES), ("page", "last"), ("page", "9999")):
        yield Slot(name, value, [Fixed(value)], is_choice=True, spelling=value)
