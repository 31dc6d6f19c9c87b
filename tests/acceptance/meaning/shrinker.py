"""Shrinker that removes statements from a plan while its disagreement stays of the same kind."""

from collections.abc import Iterator

from .comparison import disagreement, expected_of
from .compiled import HEADER, Project


def shrink(plan: str, project: Project) -> str:
    wanted, position = _symptom(plan, project), 0
    has_shrunk = False
    while position < len(candidates := list(_smaller(plan))):
        if _symptom(candidates[position], project) == wanted:
            plan, has_shrunk = candidates[position], True
        else:
            position += 1
    return shrink(plan, project) if has_shrunk else plan


def _symptom(plan: str, project: Project) -> object:
    try:
        expected = expected_of(plan)
    except Exception:
        return None  # The plan needs the removed line.
    (observed,) = project.run([plan])
    codes = {each.split()[1] for each in observed.messages} if observed.errors else None
    return disagreement(expected, observed).partition(":")[0], codes


def _smaller(plan: str) -> Iterator[str]:
    """Yield the plan without each line or block, and with each block replaced by its lines."""
    lines = plan.splitlines(keepends=True)
    for first in range(HEADER.count("\n"), len(lines)):
        line = lines[first]
        if line.lstrip().startswith(("}", "scenario")):
            continue
        margin = line.removesuffix(line.lstrip())
        last = lines.index(margin + "}\n", first) if line.endswith("{\n") else first
        yield "".join(lines[:first] + lines[last + 1 :])
        if margin and last > first:
            inner = [each.removeprefix("  ") for each in lines[first + 1 : last]]
            yield "".join(lines[:first] + inner + lines[last + 1 :])
