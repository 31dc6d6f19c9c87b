"""Terminal output that explains why `--changed-since` selected or omitted each scenario."""

from collections import Counter
from collections.abc import Sequence

from planc.execution.impact.affected_scenarios import Impact
from planc.execution.runner.selection import Selection
from planc_vocabulary.phrases import plural

_MAX_LISTED = 20


def show_impact(ref: str, impact: Impact, selection: Selection) -> None:
    """Print the reasons for a selection that has been narrowed to the affected scenarios."""
    affected, omitted = selection.scenarios(), selection.unaffected
    total = len(affected) + len(omitted)
    rest = f"; left out: {len(omitted)}" if omitted else ""
    print(f"changed since {ref}: {len(affected)} of {total} scenarios can be affected{rest}")
    reasons = Counter(impact.reason(plan.source, each.title) for plan, each in affected)
    _list([f"{reason}: {plural(n, 'scenario')}" for reason, n in reasons.items()])
    for omission_reason in dict.fromkeys(each.because for each in omitted):
        print(f"left out, because {omission_reason}:")
        _list([f"{each.plan.source}:{each.scenario.line}  {each.scenario.title}"
               for each in omitted if each.because == omission_reason])  # fmt: skip
    if impact.unused_files and omitted:
        print("changed, but not used by these plans:")
        _list(impact.unused_files)
    if impact.unmeasured and not impact.all:
        print(
            f"note: {len(impact.unmeasured)} of them have no line coverage, so whole files count; "
            f"to select by line, run all of them with --coverage at {ref}"
        )
    if impact.note:
        print(f"note: {impact.note}")


def _list(rows: Sequence[str]) -> None:
    for row in rows[:_MAX_LISTED]:
        print(f"  {row}")
    if len(rows) > _MAX_LISTED:
        print(f"  and {len(rows) - _MAX_LISTED} more")
