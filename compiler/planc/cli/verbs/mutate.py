"""`planc mutate`: do the scenarios catch the bugs they say they catch?

One healthy run, then one per planted bug. Each run has reports of its own below reports/mutate/.
With `--controls`, the defects are planc's own and are applied from outside.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from planc.cli import CLEAN, FINDINGS
from planc.cli.arguments import Parser, backend_name, expression, whole_number
from planc.cli.console import rich_console
from planc.cli.output.bug_matrix import show
from planc.errors import UsageError
from planc.mutation.controls.batch_runner import FOLDER as CONTROLS
from planc.mutation.controls.batch_runner import try_controls
from planc.mutation.planted import report
from planc.mutation.planted.campaign import PlantedBugCampaign
from planc.mutation.planted.matrix import build
from planc.project.host_capabilities import require_backend
from planc.project.project import Compiled, Project
from planc.runner.report_dir import display_path, lock_exclusively
from planc.runner.stale_results import JUNIT
from planc.runner.violations import read_violations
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
    for backend in backends:
        require_backend(backend)
    compiled = project.compile(options.paths, options.output_format)
    if compiled is None:
        return FINDINGS
    compiled.require_modules()
    folder = project.reports(options.reports) / "mutate"
    with lock_exclusively(folder):
        if options.controls:
            return try_controls(project, compiled, backends, options, folder / CONTROLS)
        if options.source:
            from planc.mutation.source.mutant_runner import try_changes

            options.on = backends[0]
            return try_changes(project, compiled, options, folder)
        planting = PlantedBugCampaign(project.root, folder, options.seed, options.n)
        return _find_bugs(compiled, planting, backends)


def _find_bugs(compiled: Compiled, planting: PlantedBugCampaign, backends: Sequence[str]) -> int:
    folder = planting.folder
    runs = planting.run(compiled, backends)
    matrix = build(compiled, runs, lambda bug, outcome: read_violations(folder / outcome.folder))
    _keep_from_collectors(folder)
    show(rich_console(), matrix)
    if list(backends) == ["sim"] and any(row.skipped for row in matrix.rows):
        print("`--on sim,local` tries on real processes what the simulator skips")
    for path in report.write(matrix, folder):
        print(f"report: {display_path(path)}")
    return FINDINGS if matrix.findings else CLEAN


def _backends(words: str) -> list[str]:
    return list(dict.fromkeys(backend_name(word.strip()) for word in words.split(",")))


def _parser() -> Parser:
    parser = Parser("mutate", "Run scenarios against the bugs they claim to catch.")
    parser.paths()
    parser.add_argument(
        "--on",
        type=_backends,
        metavar="BACKEND,...",
        help="each scenario on the first that does not skip it (default: planc.yaml's, else sim)",
    )
    parser.add_argument("--seed", type=whole_number(0), help="of every run")
    parser.add_argument(
        "-n",
        type=whole_number(1, limits.PROCESSES),
        default=None,
        metavar="N",
        help="runs at the same time",
    )
    parser.add_argument(
        "--controls",
        action="store_true",
        help="apply built-in defects from outside, and check that each expectation fails",
    )
    parser.add_argument(
        "-k", type=expression, metavar="EXPR", help="with --controls, only scenarios that match"
    )
    parser.add_argument(
        "--source",
        action="store_true",
        help="change the nodes' own code, a little each time",
    )
    parser.add_argument(
        "--most",
        type=whole_number(1, limits.CAP),
        default=40,
        metavar="N",
        help="changes of --source",
    )
    parser.add_argument("--reports", type=Path, metavar="DIR")
    parser.output_format()
    return parser


def _keep_from_collectors(folder: Path) -> None:
    """Leave one junit.xml, the matrix's: the others are full of failures that are wanted."""
    for path in folder.glob(f"*/**/{JUNIT}"):
        if path.parent != folder / CONTROLS:
            path.unlink(missing_ok=True)
