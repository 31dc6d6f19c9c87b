"""Remarks on nodes that run the project's files: old programs and copied set-ups."""

from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path

from planc_host.bundled_libraries import BUNDLED_FOLDER
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.engine.builds.command_files import class_locations, named_files, working_folder
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.program_lookup import hidden_programs, runs_from_image
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.startup.stale_programs import libraries_of, newer_source
from planc_runtime.engine.startup.stale_programs.files import closure, name_in
from planc_runtime.engine.startup.start_advice import start_advice
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.interfaces.setups import Reuse
from planc_runtime.results.summary import ScenarioVerdict
from planc_vocabulary.result_kinds import Routine


def add_remarks(recorder: Recorder, topology: Topology, config: ScenarioConfig) -> None:
    """Call this after the scenario, whose verdict decides which remarks matter."""
    summary = recorder.summary
    own = [each for each in topology.nodes() if not each.external and not each.spare]
    nodes = [each for each in own if not runs_from_image(each.service, topology.world)]
    if summary.verdict in (ScenarioVerdict.ERROR, ScenarioVerdict.FAILED):
        advice = (start_advice(each, config) for each in nodes)
        recorder.accounts.context.extend(dict.fromkeys(filter(None, advice)))
    of_setups = list(_copied_setups(nodes, summary.verdict))
    of_setups += (remark for each in nodes for remark in each.setup_remarks)
    nodes = list({each.service: each for each in nodes if each.starts}.values())
    tree = SourceTree(config.root)
    with config.builds.own_reads():
        recorder.description.old_programs = list(_old_programs(nodes, tree))
    recorder.run_results.remark(*recorder.description.old_programs, leads=True)
    recorder.remark(*of_setups, *_programs_of_wheels(nodes, config.root))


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
