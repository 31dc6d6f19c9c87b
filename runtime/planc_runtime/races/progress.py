"""What the progress line says while an `explore together` runs."""

from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.races.record.trials import Subject, Trial
from planc_runtime.results.progress_messages import Phase

_LONG_WAITS = (Phase.WORKERS, Phase.WATCH, Phase.STACKS)
"""The other kinds change many times in each trial, whose name says more."""


class Progress:
    """Shows the current work, or instead the kind of a long wait while that lasts."""

    def __init__(self, config: ScenarioConfig, *, is_quiet: bool) -> None:
        self._config, self._is_quiet = config, is_quiet
        self._phase, self._text, self._wait = Phase.TRIALS, "", ""

    def show(self, text: str, phase: Phase = Phase.TRIALS) -> None:
        self._phase, self._text = phase, text
        if not self._is_quiet:
            self._config.show_phase(phase, self._wait or text)

    def show_trial(self, subject: Subject, trial: Trial) -> None:
        calls = " with ".join(entry.call.name for entry in subject.entries)
        if trial.incident:
            self.show(f"{calls} under `{trial.incident.text}`", Phase.INCIDENTS)
        else:
            self.show(f"trial: {calls}")

    def note_phase(self, phase: Phase) -> None:
        wait = phase.value if phase in _LONG_WAITS else ""
        if wait != self._wait:
            self._wait = wait
            self.show(self._text, self._phase)
