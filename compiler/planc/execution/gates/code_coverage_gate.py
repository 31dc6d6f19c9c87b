"""The quality gate `code-coverage`, for the whole source tree or for each of its components.

Missing data can only lower the figure of a language that was measured, so such a gate can pass, but
not fail. The source of a language that no node measured is not in the figure, so that gate cannot
pass.
"""

from collections.abc import Iterator, Mapping
from pathlib import Path

from planc.execution.gates.threshold_checks import at_least, gate
from planc_runtime.results.coverage_totals import REST, Coverage
from planc_runtime.results.percentages import percent
from planc_runtime.results.quality_gate_results import Gate, GateVerdict
from planc_runtime.results.scenario_coverage import OmissionKind

_NAME = "code coverage"
_WORST = 5


def code_coverage(coverage: Coverage, required: float | Mapping[str, float]) -> list[Gate]:
    if not isinstance(required, Mapping):
        return [_evaluate(_NAME, coverage, required)]
    parts, gates = coverage.by_component(required), []
    for name, share in required.items():
        part = parts[name]
        if name == REST and coverage.files and not part.files and not part.unmeasured:
            continue
        result = _evaluate(f"{_NAME}, {'other files' if name == REST else name}", part, share)
        if coverage.files and not part.files and not part.unmeasured:
            result.details = [f"`{name}` {_why_empty(coverage.root / name)}"]
        result.component = name
        gates.append(result)
    return gates


def _why_empty(component: Path) -> str:
    if component.exists():
        return "has no line that counts; tests and languages that no node ran are left out"
    return f"does not exist; name it relative to planc.yaml, or write `{REST}` for all other files"


def _evaluate(name: str, coverage: Coverage, share: float) -> Gate:
    lines, required = coverage.lines, f"at least {percent(share)} of lines"
    measured = str(lines) if lines.total else "no line was measured"
    verdict = at_least(lines.hit, lines.total, share)
    if verdict is GateVerdict.PASSED and not share and (lines.total or coverage.unmeasured):
        return gate(name, verdict, measured, required)
    incomplete = {each.own_language for each in coverage.omissions} - {None}
    may_be_higher = not incomplete.isdisjoint(each.language for each in coverage.files.values())
    uncounted = set(coverage.unmeasured) - coverage.uninstrumented.keys()
    if not lines.total or uncounted or (verdict is GateVerdict.FAILED and may_be_higher):
        measured += ", but a node was not measured" if lines.total else ""
        return gate(name, GateVerdict.INCONCLUSIVE, measured, required, coverage.notes)
    if verdict is GateVerdict.FAILED and any(
        e.kind is OmissionKind.LOST for e in coverage.omissions
    ):
        measured += ", but some data was lost"
        return gate(name, GateVerdict.INCONCLUSIVE, measured, required, coverage.notes)
    if unknown := sum(coverage.uninstrumented.values()):
        # The verdict stands if it is the same whether none or all of those lines ran.
        worst, best = (
            at_least(lines.hit + ran, lines.total + unknown, share) for ran in (0, unknown)
        )
        if worst is not best:
            measured += ", but some code has no counters"
            return gate(name, GateVerdict.INCONCLUSIVE, measured, required, coverage.notes)
    if any(path in coverage.files for each in coverage.omissions for path in each.paths):
        measured += ", but a program is older than its source"
        return gate(name, GateVerdict.INCONCLUSIVE, measured, required, coverage.notes)
    causes = _causes(coverage) if verdict is GateVerdict.FAILED else ()
    return gate(name, verdict, measured, required, causes)


def _causes(coverage: Coverage) -> Iterator[str]:
    files = coverage.files
    if unloaded := sum(len(files[path].lines) for path in coverage.unloaded):
        yield f"{unloaded:,} lines are in files that no node loaded"
    incomplete = [path for path, file in files.items() if file.hit != file.lines]
    incomplete.sort(key=lambda path: len(files[path].hit) - len(files[path].lines))
    for path in incomplete[:_WORST]:
        yield f"{path}: {len(files[path].hit)} of {len(files[path].lines)} lines"
    yield from coverage.notes
