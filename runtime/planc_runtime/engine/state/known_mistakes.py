"""The memory of a session for the waits that time out before the first fault and the first load.

A wrong probe, port or client would make each scenario of a plan wait for its whole bound. So a
scenario is not started if its *opening* is one that has timed out: the same clusters, and the same
statements up to that wait. If any scenario has got past an opening, the timeout is a property of
the system and no mistake in the plan, and all scenarios run.

The memory is a folder, because the workers of pytest-xdist share it.
"""

import ast
import hashlib
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.scenario_folder import writing
from planc_runtime.engine.state.run_notes import RunNotes
from planc_runtime.faults.capability_checks import fault_kinds_in
from planc_runtime.interfaces.exchange import NeverWorked
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_runtime.results.verdict_rule import AS_EXPECTED, is_judged
from planc_vocabulary.faults import kinds_of
from planc_vocabulary.scenario_facts import Feature
lazy from planc_runtime.engine.state.scenario_source import is_invariant, syntax_of

_NEED_NO_PREPARATION = kinds_of("node") | kinds_of("link")
"""For other faults, a backend starts the nodes differently, which may itself break them."""


class _Opening(NamedTuple):
    path: Path
    last_line: int
    """Its end in the generated module. The start of the clusters ends at line 0."""

    @property
    def passed(self) -> Path:
        return self.path.with_suffix(".passed")

    def timeout(self, preparation: str) -> Path:
        """Return the file with the folder of the run that has timed out at its end."""
        return self.path.with_suffix(f".timeout-{_digest(preparation)}")


def refuse_known_mistake(
    config: ScenarioConfig, parameters: Mapping[str, Any], summary: ScenarioSummary
) -> None:
    """Raise NeverWorked if another scenario has waited in vain for what this one begins with."""
    for opening in _openings(config, parameters):
        if opening.passed.exists():
            continue
        for path in map(opening.timeout, dict.fromkeys(("", _preparation(config)))):
            if (earlier := _timed_out(path)) and earlier.test != summary.test:
                raise NeverWorked(
                    f"not started, because it begins like the scenario at {earlier.line}, "
                    "which has waited in vain"
                )
            # A repetition of that scenario decides again.
            path.unlink(missing_ok=True)


def remember_openings(
    config: ScenarioConfig, parameters: Mapping[str, Any], summary: ScenarioSummary, notes: RunNotes
) -> None:
    """Note the openings that a finished run has got past, and the one that has timed out."""
    error = notes.ending_error
    if error is None and not is_judged(summary):
        return
    for opening in _openings(config, parameters):
        if error is None or opening.last_line < (error.line or 0):
            _write(opening.passed, "")
            continue
        if error.is_timeout and _may_be_mistake(config, summary, is_start=error.line is None):
            _write(opening.timeout(_preparation(config)), str(config.output.absolute()))
        return


def _may_be_mistake(config: ScenarioConfig, summary: ScenarioSummary, *, is_start: bool) -> bool:
    """A fault, a load or a crash may explain a timeout, and the plan may expect it."""
    is_expected = bool(config.declaration.xfail) or config.options.has_xfail_mark
    if summary.faults or summary.workloads or is_expected:
        return False
    return summary.verdict is ScenarioVerdict.ERROR if is_start else not summary.exits


def _timed_out(path: Path) -> ScenarioSummary | None:
    """Return the result of that run, unless planc has discarded it, as it does on a busy host."""
    with suppress(FileNotFoundError):
        folder = path.read_text("utf-8")
        found = ScenarioSummary.find(Path(folder)) if folder else None
        if found and found.because and found.verdict not in AS_EXPECTED:
            return found
    return None


def _openings(config: ScenarioConfig, parameters: Mapping[str, Any]) -> Iterator[_Opening]:
    """Yield the start of the clusters, and then that start with each further statement."""
    declaration, folder = config.declaration, config.options.broken_loads
    if folder is None or not _is_ordinary(config):
        return
    if (function := syntax_of(declaration.body.__code__)) is None:
        return
    names = [[each.name for each in group] for group in (declaration.clusters, declaration.mocks)]
    system = (str(config.root), declaration.plan.source, config.options.backend, names)
    identity = _digest((system, declaration.mortal))
    yield _Opening(folder / identity, 0)
    for statement in function.body:
        if not is_invariant(statement):
            used = {each.id for each in ast.walk(statement) if isinstance(each, ast.Name)}
            values = {name: value for name, value in parameters.items() if name in used}
            identity = _digest((identity, ast.dump(statement), values))
            yield _Opening(folder / identity, statement.end_lineno or statement.lineno)


def _is_ordinary(config: ScenarioConfig) -> bool:
    """Return whether the plan alone says how the run begins, and no search needs its result."""
    declaration, options = config.declaration, config.options
    is_special = Feature.OWN_CLUSTER in declaration.facts.features or declaration.fixture_names
    is_changed = options.plant or options.stays_up or options.stack > 1 or options.is_ahead
    return config.strategy.takes_shortcuts and not (is_special or is_changed)


def _preparation(config: ScenarioConfig) -> str:
    """Name what a backend prepares the nodes for, or return "" if they start as usual."""
    declaration = config.declaration
    kinds = {*fault_kinds_in(declaration), *config.options.prepared_faults}
    features = declaration.facts.features & {Feature.OVERLAPS}
    return " ".join(sorted({*(kinds - _NEED_NO_PREPARATION), *map(str, features)}))


def _digest(identity: object) -> str:
    return hashlib.sha256(repr(identity).encode()).hexdigest()[:32]


def _write(path: Path, text: str) -> None:
    with writing(path):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, "utf-8")
