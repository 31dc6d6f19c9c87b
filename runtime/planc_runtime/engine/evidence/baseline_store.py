"""On-disk store of earlier runs' measurements, the baseline for performance regression checks.

Each expectation has a file in `.planc/baselines`, which is valid only for the CPUs, memory and
kernel that produced it. The first runs stay the baseline until `planc run --new-baseline`. A moving
baseline would let a system get slower without limit, in steps below the threshold.
"""

import hashlib
import json
import os
import platform
from math import nan
from pathlib import Path

from planc_host.atomic_files import write_atomically
from planc_host.forked_call import in_parent
from planc_host.system_calls.paths import text_or_empty
from planc_host.system_calls.resources import usable_cpus
from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.record.entries import BaselineRuns
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.interfaces.backend import World
from planc_runtime.session.lanes import leave_lane
from planc_vocabulary.format_versions import BASELINE, UnsupportedVersion, require_known

FOLDER = Path(".planc", "baselines")
NO_RUNS = BaselineRuns(nan, ())


class BaselineStore:
    """The baseline file of one expectation."""

    def __init__(self, path: Path, machine: str, *, renew: bool, may_save: bool) -> None:
        self.path = path
        self._machine = machine
        self._renew = renew
        self._not_saved = "" if may_save else ", because a bug is planted or a control is applied"
        """The reason why this run must not be stored. Empty if it may be."""

    def read(self) -> BaselineRuns:
        """Return the stored runs, or none if the file is from another host or is invalid."""
        if self._renew:
            return NO_RUNS
        try:
            data = json.loads(self.path.read_text(encoding="utf-8"))
            require_known(self.path.name, data, BASELINE)
            if data["machine"] != self._machine:
                return NO_RUNS
            values = tuple(tuple(float(each) for each in run) for run in data["values"])
            return BaselineRuns(float(data["length"]), values) if all(values) else NO_RUNS
        except UnsupportedVersion as newer:
            self._not_saved = f": {newer}"
            return NO_RUNS
        except OSError, ValueError, KeyError, TypeError:
            return NO_RUNS

    def save(self, runs: BaselineRuns) -> str:
        """Write the runs atomically, and return a phrase that says whether this run was stored."""
        if self._not_saved:
            return f"not kept as a baseline{self._not_saved}"
        data = {
            "version": BASELINE,
            "machine": self._machine,
            "length": runs.length,
            "values": runs.values,
        }
        try:
            # A simulation's own writes go to its private files.
            in_parent(write_atomically, self.path, json.dumps(data))
        except OSError as error:
            return f"not kept as a baseline: {error.strerror}"
        return "kept as a baseline"


def store_for(config: ScenarioConfig, world: World, recorder: Recorder, text: str) -> BaselineStore:
    leave_lane()
    summary, options = recorder.summary, config.options
    backend = world.name
    # Simulated time is the same everywhere.
    machine = backend if traits_of(backend).simulated else fingerprint()
    name = "\n".join((summary.plan, summary.test, text, backend, f"{options.stretch:g}"))
    file = hashlib.sha256(name.encode()).hexdigest()[:24]
    return BaselineStore(
        config.real_root / FOLDER / f"{file}.json",
        machine,
        # Only the first of several repetitions resets the baseline.
        renew=options.new_baseline and summary.repeat == 0,
        # A deliberately broken system, or one without its faults, must not become the baseline.
        may_save=not (options.plant or config.strategy.defect or config.comparison_of),
    )


def fingerprint() -> str:
    """Identify this host by the properties that determine its speed."""
    parts = (
        text_or_empty("/etc/machine-id"),
        _processor(),
        str(len(usable_cpus())),
        str(os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") >> 30),
        platform.release(),
        ".".join(platform.python_version_tuple()[:2]),
    )
    return hashlib.sha256("\n".join(parts).encode()).hexdigest()[:24]


def _processor() -> str:
    lines = text_or_empty("/proc/cpuinfo").splitlines()
    return next((line for line in lines if line.startswith("model name")), platform.machine())
