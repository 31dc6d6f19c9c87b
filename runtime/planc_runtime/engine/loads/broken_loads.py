"""The memory of a session for the workloads with an operation that has never worked.

Another scenario that would send the same load after the same statements is not started. The memory
is a folder, because the workers of pytest-xdist share it.
"""

import ast
import hashlib
import linecache
from collections.abc import Mapping
from pathlib import Path
from types import CodeType
from typing import Any

from planc_runtime.engine.loads.operation_proof import proves_operations
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.scenario_folder import writing
from planc_runtime.engine.state.run_notes import RunNotes
from planc_runtime.interfaces.exchange import NeverWorked
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.scenario_facts import Feature, facts_in
lazy from planc_runtime.engine.state.scenario_source import is_invariant, syntax_of


def remember_broken_load(
    config: ScenarioConfig, parameters: Mapping[str, Any], summary: ScenarioSummary, notes: RunNotes
) -> None:
    if notes.never_worked is None:
        return
    workload, text = notes.never_worked
    if path := _file(config, parameters, workload):
        with writing(path):
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(f"{summary.line}\n{text}", "utf-8", "replace")


def refuse_broken_load(
    config: ScenarioConfig, parameters: Mapping[str, Any], summary: ScenarioSummary
) -> None:
    """Raise NeverWorked if another scenario has shown that a load of this one does not work."""
    for workload in sorted(config.declaration.facts.workloads):
        if (path := _file(config, parameters, workload)) and path.exists():
            line, _, text = path.read_text("utf-8").partition("\n")
            if text and line != summary.line:
                raise NeverWorked(f"not started, because in the scenario at {line}, {text}")
            # A repetition of that scenario decides again.
            path.unlink(missing_ok=True)


def _file(config: ScenarioConfig, parameters: Mapping[str, Any], workload: str) -> Path | None:
    declaration, folder = config.declaration, config.options.broken_loads
    has_own_cluster = Feature.OWN_CLUSTER in declaration.facts.features
    if folder is None or has_own_cluster or not proves_operations(config):
        return None
    if (set_up := set_up_of(declaration.body.__code__, workload)) is None:
        return None
    clusters = [each.name for each in declaration.clusters]
    identity = (str(config.root), declaration.plan.source, clusters, workload, parameters, set_up)
    return folder / hashlib.sha256(repr(identity).encode()).hexdigest()


def set_up_of(body: CodeType, workload: str) -> list[str] | None:
    """Identify what a scenario does before it runs a workload, or return None without its source.

    If that run is inside another statement, all statements count, so only a copy is the same.
    """
    if (function := syntax_of(body)) is None:
        return None
    lines = linecache.getlines(body.co_filename)
    set_up, previous_end = [], function.lineno
    for statement in function.body:
        if workload in facts_in(lines[previous_end : statement.lineno]).workloads:
            break
        if not is_invariant(statement):
            set_up.append(ast.dump(statement))
        previous_end = statement.end_lineno or statement.lineno
    return set_up
