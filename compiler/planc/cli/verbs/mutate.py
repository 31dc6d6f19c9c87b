"""The command `planc mutate`: checks that scenarios fail when the system under test is broken.

Each run writes its own reports below reports/mutate/.
"""

import argparse
from collections.abc import Iterable, Sequence
from pathlib import Path

from planc.cli import engine_options, kubernetes_options
from planc.cli.arguments import (
    Parser,
    backend_name,
    require_opt_in,
    title_or_expression,
    whole_number,
)
from planc.cli.console import print_line, rich_console, text_width
from planc.cli.output import bug_matrix, control_matrix
from planc.cli.output.diagnostics import compile_plans
from planc.cli.output.source_mutants import MutationProgress, show_mutant_summary
from planc.errors import UsageError
from planc.execution.gates.verdict_rate_gates import unavailable
from planc.execution.runner.report_dir import display_path, lock_exclusively, replacing
from planc.execution.runner.request import RunRequest
from planc.execution.runner.violation_classification import read_violations
from planc.exit_status import CLEAN, FINDINGS, INCONCLUSIVE, SKIPPED
from planc.mutate.controls import batch_runner
from planc.mutate.controls import report as control_report
from planc.mutate.matrix_report_writer import remove_matrix, remove_run_junit
from planc.mutate.planted import report as bug_report
from planc.mutate.planted.campaign import PlantedBugCampaign
from planc.mutate.planted.matrix import build
from planc.mutate.source.mutant_runner import REPORT_FILE, run_mutants
from planc.project.project import Compiled, Project
from planc_host.deferred_stops import deferring_stops
from planc_host.platform_support import where
from planc_runtime.results.quality_gate_results import GateVerdict
from planc_runtime.results.report_outputs import MUTATE
from planc_vocabulary import limits


def main(arguments: Sequence[str]) -> int:
    options = _parser().read(arguments)
    project = Project.of(options.paths)
    backends = options.on or [project.config.backend]
    if options.source and len(backends) > 1:
        raise UsageError("`--source` runs on one backend", f"write `--on {backends[0]}`")
    if options.source and options.controls:
        raise UsageError(
            "`--source` cannot be combined with `--controls`", "run one after the other"
        )
    if options.k and not options.controls:
        raise UsageError("`-k` needs `--controls`", "name the plans to run instead")
    require_opt_in(backends, options.allow_hosts)
    if "external" in backends and not options.controls:
        message = "planc cannot plant a bug in servers that are already running"
        raise UsageError(message, "add `--controls`, whose defects are applied from outside")
    target = kubernetes_options.read_target(options, backends)
    compiled = compile_plans(project, options.paths, options.output_format)
    if compiled is None:
        return FINDINGS
    compiled.require_modules()
    backends = options.on or compiled.first_backends(backends[0])
    reports = project.reports(options.reports)
    folder = reports / "mutate"
    pod = kubernetes_options.runner_pod_for(options, target, project, compiled)
    place = engine_options.place_of(options, backends, project.sources(compiled))
    container = place.sessions(project.root, project.config)
    with lock_exclusively(folder), replacing(reports, [MUTATE]), pod, container, deferring_stops():
        if options.controls:
            return _controls(project, compiled, backends, options, folder / batch_runner.FOLDER)
        if options.source:
            return _source_mutants(project, compiled, backends[0], options, folder)
        return _planted_bugs(project, compiled, backends, options, folder)


def _planted_bugs(
    project: Project,
    compiled: Compiled,
    backends: Sequence[str],
    options: argparse.Namespace,
    folder: Path,
) -> int:
    remove_matrix(folder)
    campaign = PlantedBugCampaign(project.root, folder, print_line, options.seed, options.n)
    runs = campaign.run(compiled, backends)
    matrix = build(compiled, runs, lambda bug, outcome: read_violations(folder / outcome.folder))
    remove_run_junit(folder, keep=folder / batch_runner.FOLDER)
    bug_matrix.show(rich_console(), matrix)
    if list(backends) == ["sim"] and any(row.skipped and not row.known_bug for row in matrix.rows):
        both = f"`--on sim,local`{where('local')}"
        print(f"{both} runs the scenarios that the simulator skips on real processes")
    _show_paths(bug_report.write(matrix, folder))
    if matrix.findings:
        return FINDINGS
    tolerated = project.config.gates.unavailable_rate or 0.0
    gate = unavailable([*row.deciding_runs for row in matrix.rows], tolerated)
    if gate.verdict is not GateVerdict.FAILED:
        return CLEAN
    print(f"inconclusive: {gate.measured}", *gate.details, sep="\n  ")
    return INCONCLUSIVE


def _controls(
    project: Project,
    compiled: Compiled,
    backends: Sequence[str],
    options: argparse.Namespace,
    folder: Path,
) -> int:
    pytest_args = ("-k", options.k) if options.k else ()
    base = RunRequest(
        root=project.root,
        reports=folder,
        seed=options.seed,
        pytest_args=pytest_args,
        allow_hosts=tuple(options.allow_hosts),
    )
    results = batch_runner.run_controls(project, compiled, backends, base, options.n, print_line)
    if not results.scenarios:
        raise UsageError(f"no scenario matches `-k {options.k}`", "`planc list` shows the titles")
    control_matrix.show(rich_console(width=text_width()), results)
    _show_paths(control_report.write(results, folder))
    if results.findings:
        return FINDINGS
    is_tolerated = project.config.gates.unavailable_rate is not None
    if any(each.unavailable for each in results.scenarios) and not is_tolerated:
        return INCONCLUSIVE
    if all(each.skipped for each in results.scenarios):
        return SKIPPED
    return INCONCLUSIVE if results.nothing_applied else CLEAN


def _show_paths(paths: Iterable[Path]) -> None:
    for path in paths:
        print(f"report: {display_path(path)}")


def _backends(names: str) -> list[str]:
    return list(dict.fromkeys(backend_name(name.strip()) for name in names.split(",")))


def _source_mutants(
    project: Project, compiled: Compiled, backend: str, options: argparse.Namespace, folder: Path
) -> int:
    results = run_mutants(
        compiled,
        RunRequest(
            root=project.root.absolute(), reports=folder, backend=backend, seed=options.seed
        ),
        MutationProgress(),
        project_reports=project.reports(options.reports),
        limit=options.most,
        threads=options.n,
    )
    if results is None:
        return FINDINGS
    show_mutant_summary(results)
    print(f"report: {display_path(folder / REPORT_FILE)}")
    return CLEAN


def _parser() -> Parser:
    parser = Parser(
        "mutate",
        "Check that scenarios fail when the system is broken. By default, each scenario runs\n"
        "against the planted bugs that it claims to catch.",
        examples=[
            "planc mutate plans/store.plan",
            "planc mutate --controls -k failover",
            "planc mutate --source --most 100",
        ],
        statuses={
            CLEAN: "every planted bug or control was detected",
            FINDINGS: "one was missed, or a scenario does not pass on the healthy system",
            INCONCLUSIVE: "a scenario could not run, or no control could be applied",
            SKIPPED: "with --controls, every scenario was skipped",
        },
    )
    parser.paths()
    parser.section("kind of defect")
    parser.option(
        "--controls",
        action="store_true",
        help="apply built-in defects from outside, and check that each expectation fails",
    )
    parser.option(
        "-k",
        type=title_or_expression,
        metavar="EXPR",
        help="with --controls, run only matching scenarios",
    )
    parser.option("--source", action="store_true", help="run mutants of the nodes' Python code")
    parser.option(
        "--most",
        type=whole_number(1, limits.CAP),
        default=40,
        metavar="N",
        help="with --source, the maximum number of mutants (default: 40)",
    )
    parser.section("execution")
    parser.option(
        "--on",
        type=_backends,
        metavar="BACKEND,...",
        help="run each scenario on the first of these backends that can run it "
        "(default: as for `planc run`)",
    )
    parser.option(
        "--seed", type=whole_number(0), help="the seed for every run (default: the plan's, else 0)"
    )
    parser.option(
        "-n",
        type=whole_number(1, limits.PROCESSES),
        metavar="N",
        help="the number of parallel runs (default: one per core on sim, else 1)",
    )
    parser.allow_host()
    engine_options.add_option(parser)
    parser.section("output")
    parser.reports()
    parser.output_format()
    kubernetes_options.add_options(parser)
    return parser
