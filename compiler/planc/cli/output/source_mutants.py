"""Terminal progress display and result summary for mutation testing of source code (`planc mutate
--source`).
"""

from collections.abc import Sequence
from pathlib import Path

from planc.execution.runner.report_dir import LOG, display_path
from planc.execution.runner.result import RunResult, totals
from planc.mutate.source.mutant_result import MutantResult, MutantVerdict
from planc.mutate.source.mutant_runner import baseline_passed

_KILLED_BY = {
    MutantVerdict.FAILED: "a scenario failed",
    MutantVerdict.ERROR: "a scenario could not run, for example because a node did not start",
    MutantVerdict.TIMED_OUT: "the run timed out",
}
_NOT_KILLED = {MutantVerdict.INCONCLUSIVE: "inconclusive", MutantVerdict.SURVIVED: "survived"}


class MutationProgress:
    def baseline_ended(self, result: RunResult, reports: Path, *, in_copy: bool) -> None:
        name = "healthy in a copy" if in_copy else "healthy"
        print(f"ran {name}: {totals(result.outcomes) or 'no scenario ran'}", flush=True)
        if baseline_passed(result):
            return
        for each in result.outcomes:
            if not each.ok:
                print(f"  {each.verdict}  {each.line}  {each.title}: {each.because}")
        print(f"  its output is in {display_path(reports / LOG)}")
        if in_copy:
            print("a scenario is flaky, or it depends on the location of the project")
        else:
            print("all scenarios must pass before mutants can be tested")

    def file_skipped(self, path: str) -> None:
        print(f"skipped: {path}, because the nodes do not run its copy")

    def mutants_selected(self, selected: int, total: int) -> None:
        print(f"testing {selected} of {total} mutants", flush=True)

    def mutant_ended(self, result: MutantResult) -> None:
        label, mutant = _NOT_KILLED.get(result.verdict, "killed"), result.mutant
        # One write keeps the lines of concurrent runs apart.
        print(f"{label:<12} {mutant.path}:{mutant.line}\n", end="", flush=True)


def show_mutant_summary(results: Sequence[MutantResult]) -> None:
    killed = [each.verdict for each in results if each.killed]
    print(f"\n{len(killed)} of {len(results)} mutants were killed")
    for verdict, cause in _KILLED_BY.items():
        if verdict in killed:
            print(f"  {killed.count(verdict)}: {cause}")
    for verdict, heading in _NOT_KILLED.items():
        matching = [each for each in results if each.verdict is verdict]
        if matching:
            print(f"\n{heading}:")
        for each in matching:
            mutant = each.mutant
            print(f"  {mutant.path}:{mutant.line}\n    - {mutant.before}\n    + {mutant.after}")
            for detail in filter(None, (each.scenario, each.reason)):
                print(f"    {detail}")
