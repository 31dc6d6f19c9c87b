"""Runner that executes a single scenario without pytest, to reduce the overhead of the many short
runs of `planc hunt`.

Starting and ending a pytest session takes as long as such a trial. The result is reported with the
same progress line that the plug-in writes.

A hunt uses it once `pytest_plugin.exact_trial` has found that the project does not need pytest.
"""

import os
from collections.abc import Mapping
from pathlib import Path
from typing import Any, NoReturn

from planc_runtime.engine.options import Options, Test
from planc_runtime.engine.run import run_scenario
from planc_runtime.plan.scenario import DECLARATION
from planc_runtime.pytest_plugin.exclusive_lock import EXCLUSIVE
from planc_runtime.pytest_plugin.generated_import import import_generated
from planc_runtime.pytest_plugin.parent_watchdog import start_watchdog
from planc_runtime.pytest_plugin.shared_host import run_in_turn
from planc_runtime.results.progress_messages import Notice, ScenarioResult, encode
from planc_runtime.results.session_ledger import LEDGER
from planc_runtime.session.request import SessionRequest
lazy from planc_runtime.hunt.trial_strategy import trial_strategy


def run_direct(request: SessionRequest, module_path: Path) -> NoReturn:
    """Run the last scenario of a generated module, write its result and exit the process."""
    assert request.watchdog_fd is not None
    assert request.progress is not None
    start_watchdog(request.watchdog_fd)
    LEDGER.attach(request.ledger)
    progress = Path(request.progress)

    def report(message: Notice | ScenarioResult) -> None:
        with progress.open("a", encoding="utf-8", errors="replace") as file:
            file.write(encode(message) + "\n")

    def report_builds(event: Mapping[str, Any]) -> None:
        if event.get("milestone"):
            report(Notice("", event["text"], milestone=True))

    options = Options(
        backend=request.backend,
        reports=request.reports,
        plant=request.plant,
        verdict_only=request.verdict_only,
        ignore_xfail=True,
        run_id=request.run_id,
        allow_hosts=tuple(request.allow_hosts),
        progress=None if request.backend == "sim" else report_builds,
        strategy=trial_strategy(request),
    )
    module = import_generated(module_path.resolve())
    name = [each for each in vars(module) if each.startswith("test_")][-1]
    declaration = getattr(getattr(module, name), DECLARATION)
    if request.backend == "sim":
        summary, folder = run_scenario(declaration, {}, options, Test(name))
    else:
        summary, folder = run_in_turn(
            *(declaration, {}, options, Test(name)),
            root=Path(),
            shared=request.shared_folder,
            exclusive=EXCLUSIVE in declaration.all_tags,
        )
    result = ScenarioResult.of(name, summary, folder.relative_to(request.reports).as_posix())
    report(result)
    os._exit(0)
