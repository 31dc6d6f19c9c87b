"""The spelling of a requirement's ID after `covers`."""

from __future__ import annotations

import re

from planc_grammar.terminal_sets import REQUIREMENT_ID

_ESCAPES = str.maketrans({"\\": "\\\\", '"': '\\"', "{": "{{", "}": "}}"})


def written_id(row: str) -> str:
    """Return an ID as a plan writes it, in quotes only if it needs them."""
    return row if re.fullmatch(REQUIREMENT_ID, row) else f'"{row.translate(_ESCAPES)}"'
