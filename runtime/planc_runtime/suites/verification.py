"""Withdrawal of the passes of test commands that could not have failed."""

from collections.abc import Collection
from dataclasses import replace

from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.history.verdict import Result
from planc_runtime.suites.blind_passes import BlindPass
from planc_runtime.suites.passes import Site
from planc_runtime.suites.runner import SuiteRunner
from planc_runtime.suites.stub import Breakage, CannotStub
from planc_vocabulary.result_kinds import ResultKind

_ADVICE = (
    "make it exit with another status than 0 if a request fails; "
    "k6 needs thresholds, and a pipe needs `bash -o pipefail`"
)


async def verify_passes(
    runners: Collection[SuiteRunner], recorder: Recorder, *, has_clients: bool
) -> None:
    """Verify the passes since the last call, at the end of a scenario or of a hunt's round."""
    blind: dict[SuiteRunner, BlindPass] = {}
    for runner in (each for each in runners if each.passes.entries):
        try:
            if runner.controls.breaks_commands:
                await _apply_defect(runner)
            elif runner.controls.is_enabled or recorder.has_failed:
                continue
            elif found := await runner.blind_pass_check.blind_pass():
                blind[runner] = found
        except CannotStub as obstacle:
            recorder.remark(
                f"planc cannot tell whether {runner.name} connects by itself and could have "
                f"failed, because no stub can replace {runner.cluster}: {obstacle}"
            )
    withdrawn = {runner: runner.passes.withdraw(recorder.run_results) for runner in blind}
    for runner in runners:
        runner.passes.entries.clear()
    # A hunt adds checks of its own, but only requests can show that a service works again.
    optional = [each for each in blind if has_clients or not each.judges_each_test]
    loads = [each for each in optional if _is_only_load(each, withdrawn[each])]
    for runner, found in blind.items():
        if runner in loads:
            recorder.remark(_remark_on_load(runner.name, found))
            continue
        measured = f"the command cannot fail: it also passed {found.circumstance}; {_ADVICE}"
        if found.obstacle:
            measured = _doubt_about("the command", found)
        verdict = found.execution.verdict(Result.INCONCLUSIVE, measured)
        if runner.judges_each_test:
            verdict = replace(verdict, kind=ResultKind.SUITE_UNUSABLE)
        for site in withdrawn[runner]:
            runner.record(verdict, site)


def _remark_on_load(name: str, found: BlindPass) -> str:
    consequence = "counts only as load for the other checks, and its recovery was not checked"
    if found.obstacle:
        return f"{name} {consequence}: {_doubt_about('it', found)}"
    return f"{name} cannot fail, so it {consequence}: it also passed {found.circumstance}"


def _doubt_about(command: str, found: BlindPass) -> str:
    return f"planc cannot tell whether {command} fails {found.circumstance}: {found.obstacle}"


def _is_only_load(runner: SuiteRunner, sites: Collection[Site]) -> bool:
    """Return whether a load generator has served other checks, and its cluster answers again."""
    if runner.history[-1].traffic.has_only_errors:
        return False
    is_load = all(each.check.load_start is not None for each in sites)
    return is_load and bool(runner.recorder.run_results.findings_from(runner.passes.first_claim))


async def _apply_defect(runner: SuiteRunner) -> None:
    """Let the execution against the stub decide, for `--control error-responses`."""
    execution, _ = await runner.blind_pass_check.against(Breakage.ERRORS)
    runner.controls.command_broken(runner.name, execution.start)
    verdict = runner.verdict_against_stub(execution)
    for site in runner.passes.withdraw(runner.recorder.run_results):
        runner.record(verdict, site)
