"""Source marks for hand-written test modules, which are easier to read at the end of a line."""

import re

_MARKED = re.compile(r"(?P<code>(?P<indent> *)\S.*)  (?P<mark># \S+\.plan:\d+)")


def with_marks_above(module: str) -> str:
    """Move each mark above its statement, where planc writes and reads it."""
    lines: list[str] = []
    for line in module.splitlines():
        if not (found := _MARKED.fullmatch(line)):
            lines.append(line)
            continue
        indent, start = found["indent"], len(lines)
        if found["code"].startswith(f"{indent})"):
            start = max(n for n, each in enumerate(lines) if re.match(rf"{indent}[^\s#]", each))
        lines.append(found["code"])
        lines.insert(start, indent + found["mark"])
    return "\n".join(lines) + "\n"
