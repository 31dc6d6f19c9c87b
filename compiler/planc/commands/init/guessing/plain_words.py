"""The texts of the recorded session. All differ, so that each can be traced to its request."""

from __future__ import annotations

import itertools
import re
from dataclasses import dataclass, field, replace
from typing import Any

from planc.commands.init.recording.survey.request_templates import NUMBER, Request, filled

_WORDS = (
    "apricot", "blossom", "caramel", "dolphin", "emerald", "feather", "granite", "harvest",
    "iceberg", "jasmine", "kestrel", "lantern", "mustard", "nomadic", "orchard", "pelican",
    "quartet", "rainbow", "saffron", "thistle", "unicorn", "vanilla", "walnuts", "biscuit",
    "chimney", "dewdrop", "firefly", "giraffe", "hammock", "juniper", "lobster", "meadows",
    "oatmeal",
)  # fmt: skip
"""They are as long as "example", which has met the server's minimum."""
_STEM = re.compile(f"(example|string)?{NUMBER}")
_FIRST_INTEGER = 4201


@dataclass
class PlainWords:
    _used: set[str] = field(default_factory=set)
    _count: int = 0

    def worded(self, request: Request) -> Request:
        """Return a request with new words in place of its marks."""
        self._count += 1
        parts = [self._worded(each) for each in (request.path, request.text, request.json)]
        path, text, body = filled(parts, _FIRST_INTEGER + self._count)
        return replace(request, path=path, text=text, json=body)

    def _worded(self, template: Any) -> Any:
        if isinstance(template, dict):
            return {name: self._worded(each) for name, each in template.items()}
        if isinstance(template, list):
            return [self._worded(each) for each in template]
        if not isinstance(template, str) or NUMBER not in template:
            return template
        # A project's own example reads best.
        own = template.replace(NUMBER, "")
        if " " in own and own not in self._used:
            self._used.add(own)
            return own
        return _STEM.sub(lambda _: self._word(), template)

    def _word(self) -> str:
        # No word contains another one.
        mixed = (a[:4] + b[3:] for a, b in itertools.permutations(_WORDS, 2))
        word = next(each for each in itertools.chain(_WORDS, mixed) if each not in self._used)
        self._used.add(word)
        return word
