"""Grammar source for Lark: plan.lark plus a generated rule for each fault that it omits.

A fault is a row in `planc_vocabulary.faults`, and the row's syntax template defines its rule.
"""

from __future__ import annotations

import re
from pathlib import Path

from planc_vocabulary.faults import FAULTS

PATH = Path(__file__).with_name("plan.lark")
_LAST_DISK_FAULT = re.compile(r"^( +)\| .*-> flip_bits$", re.MULTILINE)
_ALIAS = re.compile(r"-> (\w+)$", re.MULTILINE)
_TOKEN = re.compile(r"\{(\w+)\}|([\[\]])|([^\s\[\]{}]+)")
_RULES = {
    "nodes": "targets",
    "links": "links",
    "pattern": "text",
    "count": "count",
    "signal": "name",
}


def grammar() -> str:
    """Return the complete grammar."""
    text = PATH.read_text("utf-8")
    aliases = set(_ALIAS.findall(text))
    missing = [kind for kind in FAULTS if kind not in aliases]
    last = _LAST_DISK_FAULT.search(text)
    assert last is not None, "the grammar has no rule for flip_bits"
    lines = "".join(f"\n{last[1]}| {_rule(kind):<45} -> {kind}" for kind in missing)
    return text[: last.end()] + lines + text[last.end() :]


def _rule(kind: str) -> str:
    """Return a fault's alternative, with quoted keywords and a rule for each slot."""
    parts = []
    for slot, bracket, word in _TOKEN.findall(FAULTS[kind].sentence):
        parts.append(_RULES.get(slot, "expr") if slot else bracket or f'"{word}"')
    return " ".join(parts).replace("[ ", "[").replace(" ]", "]")
