"""A simulated run in a fork that has private files, and that ends with the run.

Nothing that a node leaves behind in the interpreter can reach the user's files later: its exit
handlers, finalizers and threads end with the fork.
"""

import importlib
import sys
from collections.abc import Callable
from contextlib import ExitStack, suppress
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from planc_host import OWN_PACKAGES
from planc_host.file_view.entered_view import Entered
from planc_host.forked_call import ForkDied, call_in_fork, in_parent
from planc_runtime.engine.isolation.early_ends import NotIsolated
from planc_runtime.engine.isolation.outer_coverage import reporting_to_session
from planc_runtime.engine.isolation.private_files import (
    PrivateFiles,
    private_files,
    use_own_temporary_folder,
)
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.summary.finished_run import FinishedRun
from planc_runtime.interfaces.backend import Backend, RunsInFork, Settings
from planc_runtime.plan.expressions.project_root import ProjectRoot
from planc_runtime.results.json_record import build_validators, built_validators
from planc_runtime.results.known_secrets import SECRETS, KnownSecrets
from planc_vocabulary.phrases import CutLists

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.faults.trigger_fallback import TriggerFallback

type Execution = Callable[[ScenarioConfig, Settings], FinishedRun]

_wanted: list[str] = []
"""The modules that the last fork had to import, and that the next one should find loaded."""
_wanted_records: set[str] = set()
"""The same for the record types that it had to compile."""


class _Learned(NamedTuple):
    """What the session needs from a run besides its result, however that run has ended."""

    secrets: KnownSecrets
    whole_lists: dict[str, str]
    modules: list[str]
    records: set[str]
    fallback: TriggerFallback | None
    generated: set[str]


def run_isolated(
    execute: Execution, config: ScenarioConfig, settings: Settings, backend: Backend
) -> FinishedRun:
    """Return or raise what `execute` does. Raises NotIsolated or BeginAgain."""
    _load_wanted()
    is_harmless: Callable[[str], bool] = sys.stdlib_module_names.__contains__
    if isinstance(backend, RunsInFork):
        backend.warm_up()
        is_harmless = backend.writes_no_files
    learn = partial(_learn, config)
    callbacks = [each for each in (learn, config.options.progress) if each is not None]
    with ExitStack() as stack:
        try:
            files = stack.enter_context(private_files(settings, config.root, is_harmless))
        except OSError as error:
            raise NotIsolated(
                f"cannot copy the project for its nodes: {error}",
                help="free some disk space, or see `planc doctor` for a way without a copy",
            ) from None
        try:
            return call_in_fork(partial(_run, execute, config, files, learn), callbacks=callbacks)
        except ForkDied as end:
            help = (
                "check whether the host ran out of memory, as it can after a long load"
                if end.was_killed
                else "if C code of a node has crashed it, run the scenario on `local`"
            )
            message = f"the process of the simulation ended with {end}"
            raise NotIsolated(message, help=help) from None


def _run(
    execute: Execution,
    config: ScenarioConfig,
    files: PrivateFiles,
    learn: Callable[[_Learned], None],
) -> FinishedRun:
    loaded, cut = set(sys.modules), CutLists()
    try:
        settings = files.enter()
        use_own_temporary_folder(settings.directory)
    except OSError as error:
        raise NotIsolated(f"cannot give the simulation its private files: {error}") from None
    if (listener := config.options.progress) is not None:
        options = replace(config.options, progress=lambda event: in_parent(listener, event))
        config = replace(config, options=options)
    if settings.project is not None and settings.project != config.root:
        config = replace(config, copy=settings.project)
        ProjectRoot.current = config.root
    try:
        with reporting_to_session(), cut.collecting():
            return execute(config, settings)
    finally:
        modules = [name for name in list(sys.modules) if name not in loaded and _is_common(name)]
        records, fallback = built_validators(), config.fallback
        in_parent(learn, _Learned(SECRETS, cut.whole, modules, records, fallback, config.generated))
        if Entered.view is not None:
            Entered.view.keep_bytecode()


def _learn(config: ScenarioConfig, learned: _Learned) -> None:
    SECRETS.adopt(learned.secrets)
    for short, whole in learned.whole_lists.items():
        CutLists.note(short, whole)
    config.generated.update(learned.generated)
    _wanted.extend(learned.modules)
    _wanted_records.update(learned.records)
    if config.fallback is not None and learned.fallback is not None:
        config.fallback.misses = learned.fallback.misses


def _is_common(module: str) -> bool:
    """Return whether a module is safe to import outside the view, because it is not the user's."""
    package = module.partition(".")[0]
    return package in OWN_PACKAGES or package in sys.stdlib_module_names


def _load_wanted() -> None:
    while _wanted:
        with suppress(Exception):
            importlib.import_module(_wanted.pop())
    build_validators(_wanted_records)
