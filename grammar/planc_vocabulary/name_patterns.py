"""The names that take a list apart, such as `i, (k, v)`, which a module passes on as text."""

import re

type Pattern = str | tuple[Pattern, ...]


def parse_pattern(text: str) -> Pattern:
    """Return one name, or the patterns of the items."""
    open_groups: list[list[Pattern]] = [[]]
    for token in re.findall(r"[()]|\w+", text):
        if token == "(":
            open_groups.append([])
        elif token == ")":
            group = tuple(open_groups.pop())
            open_groups[-1].append(group)
        else:
            open_groups[-1].append(token)
    (parts,) = open_groups
    return parts[0] if len(parts) == 1 else tuple(parts)


def pattern_text(pattern: Pattern) -> str:
    """Return the text of a pattern, without parentheses around the whole."""
    if isinstance(pattern, str):
        return pattern
    return ", ".join(e if isinstance(e, str) else f"({pattern_text(e)})" for e in pattern)
