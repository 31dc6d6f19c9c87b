"""The lines that `planc diff --accept` adds to a plan or to planc.yaml."""

from __future__ import annotations

import json
from collections.abc import Sequence

import yaml

from planc.syntax.printer import literal
from planc.tools.diff.change import Change
from planc.tools.diff.render.markdown import plain


def plan_with(text: str, changes: Sequence[Change], reason: str) -> str:
    """Add the lines at the end, where they move no other line."""
    entries = (f"\n{_comment(each)}\nallow {each.name} {literal(reason)}\n" for each in changes)
    return text.rstrip("\n") + "\n" + "".join(entries)


def config_with(text: str, changes: Sequence[Change], reason: str) -> str | None:
    """Add entries under `weaker`. Return None if the layout of the file has no room for them."""
    before = yaml.safe_load(text) or {}
    root = yaml.compose(text, yaml.SafeLoader)
    sections = root.value if isinstance(root, yaml.MappingNode) else []
    section = next((each for each in sections if each[0].value == "weaker"), None)
    is_inline = section is not None and section[1].flow_style
    indent = " " * (2 if section is None or is_inline else section[1].start_mark.column)
    value = json.dumps(reason, ensure_ascii=False) + ("," if is_inline else "")
    entries = "".join(
        f"\n{indent}{_comment(each, each.plan)}\n{indent}{each.name}: {value}" for each in changes
    )
    if section is None:
        result = f"{text.rstrip()}\n\nweaker:{entries}\n".lstrip("\n")
    elif is_inline:
        position = section[1].start_mark.index + 1
        result = f"{text[:position]}{entries}\n{indent}{text[position:]}"
    else:
        position = text.index("\n", section[0].end_mark.index)
        result = text[:position] + entries + text[position:]
    weaker = before.get("weaker", {}) | {each.name: reason for each in changes}
    try:
        return result if yaml.safe_load(result) == before | {"weaker": weaker} else None
    except yaml.YAMLError:
        return None


def _comment(change: Change, file: str = "") -> str:
    place = f'"{change.scenario}"' if change.scenario is not None else file
    return plain(f"# {change.label}{place and ' in '}{place}: {change.text}")
