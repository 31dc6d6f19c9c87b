"""Escaping for `reports/hunt.md`, which people read both rendered and as plain text."""

import re

from planc.tools.diff.render.markdown import code, plain

_MARKUP = re.compile(r"[\\`*\[\]<&|~$]|(?<![^\W_])_|_(?![^\W_])|^[#>+=-]")
"""An underscore within a word is no markup, and file names have many."""
_MENTION = re.compile(r"(?<!\w)([@#])(?=\w)")


def as_text(line: str) -> str:
    """Return a line that Markdown shows literally. Its parts in backquotes stay code."""
    parts = plain(line).split("`")
    # Two adjacent code spans would merge their delimiters.
    if len(parts) % 2 == 0 or "" in parts[1:-1]:
        return _escaped(plain(line))
    return "".join(code(e) if index % 2 else _escaped(e) for index, e in enumerate(parts))


def _escaped(text: str) -> str:
    return _MENTION.sub("\\1\N{WORD JOINER}", _MARKUP.sub(r"\\\g<0>", text))
