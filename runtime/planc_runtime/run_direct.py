"""One scenario to its verdict, without pytest: to begin and end a session takes as long as a short
run of a hunt. It takes pytest's command line, and tells the end as the plug-in does.
"""

from __future__ import annotations

import json
import os
from collections.abc import Sequence
from pathlib import Path
from typing import NoReturn

from planc_runtime.engine.options import Options, Test
from planc_runtime.engine.run import run_scenario
from planc_runtime.parent_watchdog import start_watchdog
from planc_runtime.plan.scenario import DECLARATION
from planc_runtime.pytest_plugin.collection import import_generated
from planc_runtime.pytest_plugin.execution import end_line

WANTED = "PLANC_BARE"
"""In the environment of a run that is to be so."""


def run(arguments: Sequence[str]) -> NoReturn:
    """Run the one scenario of the module that is named last, and end the process."""
    given = dict(each.split("=", 1) for each in arguments if each.startswith("--planc-"))
    start_watchdog(int(given["--planc-lifeline"]))
    options = Options(
        backend=given["--planc-backend"],
        reports=Path(given["--planc-reports"]),
        plant=given.get("--planc-plant"),
        verdict_only=True,
    )
    module = import_generated(Path(arguments[-1]).resolve())
    name = [each for each in vars(module) if each.startswith("test_")][-1]
    declaration = getattr(getattr(module, name), DECLARATION)
    summary, folder = run_scenario(declaration, {}, options, Test(name))
    line = end_line(name, summary, folder.relative_to(options.reports).as_posix())
    Path(given["--planc-progress"]).write_text(json.dumps(line) + "\n", encoding="utf-8")
    os._exit(0)
