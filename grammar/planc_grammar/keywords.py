"""Loader for keywords.json, which lists the keywords by role for syntax highlighters.

`python -m planc_grammar.editors` generates the file from the grammar.
"""

import json
from functools import cache
from pathlib import Path


@cache
def load_keywords() -> dict[str, tuple[str, ...]]:
    """Return the keywords of each role; see `planc_grammar.editors.keyword_roles`."""
    raw = json.loads(Path(__file__).with_name("keywords.json").read_text("utf-8"))
    return {role: tuple(words) for role, words in raw.items()}
