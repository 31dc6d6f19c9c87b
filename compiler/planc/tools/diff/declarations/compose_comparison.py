"""Comparison of two versions of a Compose service, key by key.

It compares the text of the files and not the interpolated values, which may be secret.
"""

import json
from typing import Any

from planc import model as m
from planc.tools.diff.change import DIFFERENT
from planc.tools.diff.change_collector import Differ
from planc_vocabulary.phrases import shorten

_MAX_TEXT_LENGTH = 100


def compare_compose_services(differ: Differ, old: m.Service, new: m.Service) -> None:
    if old.compose is None or new.compose is None:
        return
    before, after = (
        {each.key: each for each in side.settings} for side in (old.compose, new.compose)
    )
    for key in sorted({*before, *after}):
        a, b = before.get(key), after.get(key)
        if a and b and a.spelling == b.spelling:
            continue
        values = [json.loads(each.spelling) if each else None for each in (a, b)]
        texts = (_text(values[0], values[1]), _text(values[1], values[0]))
        subject = f"`{key}` of the Compose service `{new.compose.service}`"
        differ.add(
            DIFFERENT,
            "service",
            subject,
            a and a.spelling,
            b and b.spelling,
            texts=texts,
            lines=((a or old).span, (b or new).span),
        )


def _text(value: Any, other: Any) -> str:
    """Show the entries of a value that the other version lacks."""
    if isinstance(value, dict) and isinstance(other, dict):
        value = {key: item for key, item in value.items() if (key, item) not in other.items()}
    elif isinstance(value, list) and isinstance(other, list):
        has_same_items = all(each in other for each in value) and all(e in value for e in other)
        value = value if has_same_items else [each for each in value if each not in other]
    if value is None or value in ([], {}):
        return "not set"
    text = json.dumps(value, ensure_ascii=False)
    return shorten(text, _MAX_TEXT_LENGTH, "...")
