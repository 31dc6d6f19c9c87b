"""Remarks on nodes that run the project's files: old programs, copied set-ups and stray data."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import partial
from itertools import islice
from pathlib import Path

from planc_host.bundled_libraries import BUNDLED_FOLDER
from planc_host.output_folders import (
    is_cache_folder,
    is_in_scenario_folder,
    is_report_directory,
)
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.program_lookup import hidden_programs, runs_from_image
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.startup.command_files import class_locations, named_files, working_folder
from planc_runtime.engine.startup.stale_programs import libraries_of, newer_source
from planc_runtime.engine.startup.stale_programs.files import closure, name_in
from planc_runtime.engine.startup.start_advice import start_advice
from planc_runtime.interfaces.setups import Reuse
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_vocabulary.result_kinds import Routine
from planc_vocabulary.source_languages import language_of

_MAX_FILES = 5000


def add_remarks(
    summary: ScenarioSummary, topology: Topology, config: ScenarioConfig, started: float
) -> None:
    """Call this after the scenario, because a start script may build the program itself."""
    own = [each for each in topology.nodes() if not each.external and not each.spare]
    nodes = [each for each in own if not runs_from_image(each.service, topology.world)]
    if summary.verdict in (ScenarioVerdict.ERROR, ScenarioVerdict.FAILED):
        advice = (start_advice(each, config) for each in nodes)
        summary.add_context(*dict.fromkeys(filter(None, advice)))
    of_setups = list(_copied_setups(nodes, summary.verdict))
    of_setups += (remark for each in nodes for remark in each.setup_remarks)
    nodes = list({each.service: each for each in nodes if each.starts}.values())
    tree = SourceTree(config.root)
    with config.builds.own_reads():
        summary.old_programs = list(_old_programs(nodes, tree))
    found = list(summary.old_programs)
    if not config.options.verdict_only:
        found += _stray_data(nodes, tree, started)
    summary.remarks[:0] = dict.fromkeys(found)
    summary.remarks += [*of_setups, *dict.fromkeys(_programs_of_wheels(nodes, config.root))]


def _programs_of_wheels(nodes: Sequence[ClusterNode], root: Path) -> Iterator[str]:
    for node in nodes:
        for remark in hidden_programs(node.service, root):
            # Only a bundled library chooses a wheel that the user's own plans do not name.
            yield remark if node.service.folder == BUNDLED_FOLDER else Routine(remark)


def _copied_setups(nodes: Sequence[ClusterNode], verdict: ScenarioVerdict) -> Iterator[str]:
    """Name the copies that the plan has not asked for, and all that may explain a failure."""
    has_failed = verdict in (ScenarioVerdict.ERROR, ScenarioVerdict.FAILED)
    services = dict.fromkeys(
        node.service.name
        for node in nodes
        if (node.copied_setups if has_failed else Reuse.IF_REPEATABLE in node.copied_setups)
    )
    if services:
        yield (
            Routine(
                f"a copy of an earlier result replaced the `setup` of {', '.join(services)} "
                "(see setups.log; `setup always` prevents that)"
            )
        )


def _old_programs(nodes: Sequence[ClusterNode], tree: SourceTree) -> Iterator[str]:
    for node in nodes:
        if node.launch is None or node.service.build_command is not None:
            continue
        command = node.launch, node.service, tree.root
        named = (
            name_in(each, tree) for each in (*named_files(*command), *class_locations(*command))
        )
        folder, env = working_folder(node.launch), node.launch.env
        loaded = partial(libraries_of, tree=tree, folder=folder, env=env)
        for name in closure(map(str, filter(None, named)), loaded):
            if source := newer_source(name, tree):
                yield (
                    f"{name} is older than {source}; build it again, or give the service "
                    f'{node.service.name} a `build command "..."`'
                )


def _stray_data(nodes: Sequence[ClusterNode], tree: SourceTree, started: float) -> Iterator[str]:
    folders = {working_folder(e.launch).resolve(): e for e in nodes if e.launch}
    for folder, node in folders.items():
        if folder.is_relative_to(tree.root) and not is_in_scenario_folder(folder):
            files = islice(_data_files(folder, tree), _MAX_FILES)
            if changed := next((each for each in files if _was_written(each, started)), None):
                yield (
                    f"{changed.relative_to(tree.root)} changed while {node.service.name} ran in "
                    "the project; keep data in `{node.data}`, or all nodes and scenarios share it"
                )


def _data_files(folder: Path, tree: SourceTree) -> Iterator[Path]:
    for parent, folders, files in os.walk(folder):
        inner = (Path(parent, each) for each in folders)
        folders[:] = [
            each.name
            for each in inner
            if os.access(each, os.R_OK | os.X_OK) and not is_cache_folder(each)
            if not is_report_directory(each) and tree.may_contain_source(each)
        ]
        edited = {e for e in files if language_of(e) or e.endswith(".plan") or e.startswith(".")}
        yield from (Path(parent, each) for each in files if each not in edited)


def _was_written(file: Path, since: float) -> bool:
    with suppress(OSError):
        return file.stat().st_mtime > since
    return False
