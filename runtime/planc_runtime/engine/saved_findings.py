"""The reader of the tags that a hunt writes into its trials and its saved findings.

This is the only place where a tag changes a run. It turns them into fields of a `Strategy`, so a
finding of any release is judged by the rules with which it was found.
"""

from dataclasses import replace

from planc_runtime.engine.strategy import LONGEST_OVERTIME, Extension, Strategy
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.plan.statements.actions import Step
from planc_runtime.session.request import ANY_CHECK
from planc_vocabulary import hunt_faults
from planc_vocabulary.failure_rates import UNCONFIRMED
from planc_vocabulary.io_steps import NEIGHBOURING_STEPS
lazy from planc_runtime.hunt.wiring import interpreter_variant

_NEVER_FAILED = (
    "this finding has never failed in a replay, so a pass does not show a fix; try `--repeat 50` "
    f"on the version that failed, or delete the tag `{UNCONFIRMED}` to accept a pass"
)


def with_tags(
    strategy: Strategy, declaration: ScenarioDeclaration, *, ignore_xfail: bool
) -> Strategy:
    """Return the strategy of a caller, with what the tags of a scenario add to it."""
    tags = declaration.all_tags
    if hunt_faults.HUNTED in tags:
        strategy = _as_hunted(strategy)
    if hunt_faults.IN_ROUNDS in tags:
        strategy = _in_rounds(strategy, is_marked=bool(declaration.xfail) and not ignore_xfail)
    if hunt_faults.INTERRUPTED_ACTIONS in tags:
        strategy = replace(strategy, step_under_load=_without_check, gives_up_failed_actions=True)
    if hunt_faults.RESTORED_FILES in tags:
        strategy = replace(strategy, restores_files=True)
    if NEIGHBOURING_STEPS in tags:
        # The fault may end the load at its first request, before any two have overlapped.
        may_move = strategy.tries_neighbouring_steps is not False
        strategy = replace(strategy, tries_neighbouring_steps=may_move, requires_overlaps=False)
    if UNCONFIRMED in tags:
        strategy = replace(strategy, doubt_of_pass=_NEVER_FAILED)
    if hunt_faults.HUNT_ADVISORY in declaration.tags and not ignore_xfail:
        reason = "it is an advisory of a hunt; `-- --runxfail` runs it"
        strategy = replace(strategy, skip_reason=reason)
    return strategy


def _as_hunted(strategy: Strategy) -> Strategy:
    extends = strategy.extends_loads is Extension.ALWAYS
    return replace(
        strategy,
        takes_shortcuts=False,
        leaves_followers=True,
        overtime=LONGEST_OVERTIME if strategy.overtime else 0.0,
        judges_each_test=True,
        keeps_commands_private=True,
        extends_loads=Extension.ALWAYS if extends else Extension.AFTER_FAULT_AT_STEP,
        # A hunt restarts nodes in the midst of their recovery on purpose.
        doubts_later_restarts=False,
        quotes_logs=True,
    )


def _in_rounds(strategy: Strategy, *, is_marked: bool) -> Strategy:
    return replace(
        strategy,
        wants_only_failures=True,
        takes_shortcuts=False,
        interpreter=strategy.interpreter or interpreter_variant,
        # `xfail` on the scenario excuses only a run that has reached its checks.
        stop_at=strategy.stop_at if is_marked else ANY_CHECK,
        is_hurried=True,
        # A round measures its recovery, and the next round checks the condition again.
        awaits_late_effects=False,
        extends_loads=Extension.ALWAYS,
        checks_minorities=False,
        requires_takeover=True,
        allows_start_under_fault_to_fail=True,
    )


def _without_check(step: Step) -> Step | None:
    """The checks of a team's action were not written for the faults that interrupt it."""
    if step.kind == "eventually":
        return replace(step, kind="wait_until")
    return None if step.kind in ("expect", "stays") else step
