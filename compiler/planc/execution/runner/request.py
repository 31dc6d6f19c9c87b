"""Data class with all settings that an executor needs to launch one pytest run."""

import os
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path, PurePath

from planc.config.loader import load_config
from planc.execution.runner.purposes import TEST, KnownBugs, Purpose, Settings
from planc_host.startup_tuning import session_variables
from planc_host.system_calls.paths import relative_path
from planc_runtime.session.request import REQUEST_OPTION, SessionRequest
from planc_vocabulary import run_budget

WITHOUT_PROJECT_SETTINGS = ("-c", os.devnull, "--rootdir=.", "--noconftest", "--confcutdir=.")
"""Arguments of pytest. Without the last, it would list every folder above the project."""


def new_run_id() -> str:
    return os.urandom(8).hex()


@dataclass(frozen=True, kw_only=True)
class RunRequest(SessionRequest):
    root: Path
    """The root of the project, which is the working directory of the run."""
    run_id: str = field(default_factory=new_run_id, compare=False)
    """Requests that are derived from this one belong to the same run."""
    modules: Sequence[Path] = ()
    """The generated modules to run."""
    pytest_args: Sequence[str] = ()
    """Further arguments for pytest: -k, -m, -x, -n and everything that followed `--`."""
    hash_seed: int = 0
    """The value of PYTHONHASHSEED."""
    trace: bool = False
    """Makes the simulator record every callback, so that two runs can be compared."""
    python_path: Sequence[str] = ()
    """Folders that nodes search first for their modules."""
    purpose: Purpose = TEST
    """The executor sets it, and the fields that follow from it."""
    exchanged: Sequence[Path] = ()
    """Files that the session changes, which go to a runner and come back."""

    def environment(self) -> dict[str, str]:
        overrides = session_variables(self.hash_seed)
        overrides |= {"PLANC_TRACE": "1"} if self.trace else {}
        if self.purpose.settings is Settings.NONE:
            # The variable may name options of the disabled plug-ins.
            overrides |= {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTEST_ADDOPTS": ""}
        overrides |= run_budget.variables(load_config(self.root).budget)
        if self.python_path:
            inherited = os.environ.get("PYTHONPATH", "")
            overrides["PYTHONPATH"] = os.pathsep.join(filter(None, (*self.python_path, inherited)))
        return {**os.environ, **overrides}

    def arguments(self, request_file: PurePath) -> list[str]:
        """Return the command line of pytest, given the file that this request was written to."""
        options = [
            *("-p", "planc_runtime.pytest_plugin.parent_watchdog"),
            f"{REQUEST_OPTION}={request_file}",
            # Scenarios contain no assert statements that pytest needs to rewrite.
            "--assert=plain",
        ]
        settings = self.purpose.settings
        if settings is Settings.NONE:
            options += ["-p", "planc_runtime.pytest_plugin", "-pno:cacheprovider"]
        elif settings is Settings.WITHOUT_SELECTION:
            options += ["-p", "planc_runtime.pytest_plugin.exact_trial"]
        if settings is Settings.NONE or load_config(self.root).pytest == "isolated":
            options += WITHOUT_PROJECT_SETTINGS
            if not self.pytest_args and "anyio" not in os.environ.get("PYTEST_ADDOPTS", ""):
                # httpx installs this plug-in, which is slow to load and serves only other tests.
                options.append("-pno:anyio")
        if self.purpose.known_bugs is KnownBugs.JUDGED:
            options.append("--runxfail")
        # The paths are relative, because pytest may read a part of the root's path as a test name.
        modules = [relative_path(module, self.root) for module in self.modules]
        if self.index:
            # pytest looks for its settings above each path, and the session adds the other modules.
            modules = list({os.path.dirname(each): each for each in modules}.values())
        return [*options, *modules, *self.pytest_args]
