"""The lines that `planc diff --accept` adds to a plan or to planc.yaml."""

import json
import re
from collections.abc import Sequence

import yaml

from planc.model.plan import ACCEPTED_CHANGE
from planc.syntax.printer import literal
from planc.tools.diff.acceptance.acceptances import joined_name
from planc.tools.diff.change import Change
from planc.tools.diff.render.markdown import plain


def plan_with(text: str, changes: Sequence[Change], reason: str) -> str:
    """Add the changes to the line with this reason, or to a new line at the end of the plan."""
    names, quoted = [each.name for each in changes], literal(reason)
    line = re.search(rf"(?m)^allow +({ACCEPTED_CHANGE.pattern}) +{re.escape(quoted)}$", text)
    if line is None:
        return text.rstrip("\n") + f"\n\nallow {joined_name(names)} {quoted}\n"
    return text[: line.start(1)] + joined_name([line[1], *names]) + text[line.end(1) :]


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
        f"\n{indent}{_comment(each)}\n{indent}{each.name}: {value}" for each in changes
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


def _comment(change: Change) -> str:
    place = f'"{change.scenario}"' if change.scenario is not None else change.plan
    return plain(f"# {change.label} in {place}: {change.text}")
