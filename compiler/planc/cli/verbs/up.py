"""The command `planc up`: starts the clusters of a plan and keeps them up."""

from collections.abc import Sequence

from planc.cli import engine_options
from planc.cli.arguments import Parser, backend_name
from planc.cli.cluster_console import ClusterConsole
from planc.cli.output.progress import NoticeDisplay
from planc.execution.runner.report_dir import lock_or_side_dir
from planc.execution.runner.request import RunRequest
from planc.exit_status import CLEAN, FINDINGS
from planc.live.statement_compiler import CompileError
from planc.live.up_session import BACKENDS, UpSession
from planc_host.deferred_stops import deferring_stops
from planc_host.planted_bug_option import AddPlant
from planc_runtime.results.report_outputs import AUTHORITY, RUN
lazy from planc.live.coverage_report import report_coverage


def main(arguments: Sequence[str]) -> int:
    options, console = _parser().read(arguments), ClusterConsole()
    try:
        session = UpSession(options.plan, options.cluster, console.attend)
    except CompileError as error:
        print(error)
        return FINDINGS
    project, backend = session.project, session.backend(options.on)
    place = engine_options.place_of(options, [backend], [options.plan])
    # The name is hidden, because any other could be that of a plan's own reports.
    with lock_or_side_dir(project.reports(options.reports) / ".up", [RUN, AUTHORITY]) as directory:
        request = RunRequest(
            root=project.root,
            backend=backend,
            reports=directory.folder,
            lock_fd=directory.lock,
            plant=options.plant,
            coverage=options.coverage,
        )
        session.run(request, place.sessions, NoticeDisplay())
        if options.coverage:
            with deferring_stops():
                print(report_coverage(directory.folder, project.root))
    return FINDINGS if console.has_failed else CLEAN


def _parser() -> Parser:
    parser = Parser(
        "up",
        "Start the clusters of a plan, print their URLs and follow their logs until Ctrl-C.\n"
        "Each line of the input runs as a statement, and `exit` stops the nodes.",
        examples=["planc up plans/first.plan", "planc up plans/shop.plan --on docker"],
        statuses={FINDINGS: "errors in the plan; without a terminal, a failed statement or node"},
    )
    parser.add_argument("plan", metavar="PLAN", help="a plan or a library that declares clusters")
    option = parser.option
    option(
        "--on",
        type=backend_name,
        metavar="|".join(BACKENDS),
        help="the backend (default: docker for images or if planc.yaml says so, else local)",
    )
    option(
        "--cluster",
        action="append",
        default=[],
        metavar="NAME",
        help="start only this cluster and those that it needs; repeatable",
    )
    option("--plant", action=AddPlant, metavar="BUG", help="enable a planted bug; repeatable")
    option("--coverage", action="store_true", help="measure the nodes' code coverage")
    parser.reports()
    engine_options.add_option(parser)
    return parser
