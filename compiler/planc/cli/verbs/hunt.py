"""The `planc hunt` command: search for fault schedules that violate the invariants of plans."""

import os
import shlex
import time
from collections.abc import Sequence

from planc.cli import engine_options, kubernetes_options
from planc.cli.arguments import Parser, output_folder, require_opt_in, require_within, whole_number
from planc.errors import UsageError
from planc.execution.runner.report_dir import replacing
from planc.exit_status import CANNOT_RUN, CLEAN, FINDINGS, INCONCLUSIVE
from planc_host.deferred_stops import deferring_stops
from planc_host.planted_bug_option import OnePlant
from planc_host.text_sanitizer import sanitize
from planc_runtime.results.report_outputs import HUNT_REPORT, HUNTED, SETTING
from planc_vocabulary import limits
from planc_vocabulary.units import UNITS
lazy from planc.cli.output.diagnostics import compile_plans
lazy from planc.cli.output.hunt_progress import HuntProgress
lazy from planc.execution.runner.report_dir import display_path
lazy from planc.hunt.campaign import Hunt, HuntRequest, unused_seed
lazy from planc.hunt.corpus import Corpus
lazy from planc.hunt.exit_rule import exit_status
lazy from planc.hunt.summary import terminal_summary
lazy from planc.project.project import Project
lazy from planc_vocabulary.phrases import plural


def main(arguments: Sequence[str]) -> int:
    started = time.monotonic()
    options = _parser().read(arguments)
    project = Project.of(options.paths)
    backend = options.on or project.config.backend
    require_opt_in([backend], options.allow_hosts)
    if options.points and (other := "--runs" if options.runs else "--random" * options.random):
        raise UsageError(
            f"`--points` runs no schedules, so `{other}` has no effect", "leave it out"
        )
    if options.allow_hosts and options.dask:
        raise UsageError("`--allow-host` needs the whole hunt on this host", "leave out `--dask`")
    target = kubernetes_options.read_target(options, [backend])
    compiled = compile_plans(project, options.paths, "full")
    if compiled is None:
        return CANNOT_RUN
    options.on = options.on or compiled.first_backends(backend)[0]
    place = engine_options.place_of(options, [options.on], project.sources(compiled))
    corpus = Corpus(options.corpus) if options.corpus else None
    seed, recorded = options.seed, [each for each in arguments if each]
    if seed is None:
        seed = unused_seed(corpus.seeds if corpus else ())
        recorded += ["--seed", str(seed)]
    request = HuntRequest(
        plans=[plan.source for plan in compiled.plans],
        seed=seed,
        command=f"planc hunt {shlex.join(recorded)}",
        backend=options.on,
        seconds=options.seconds,
        schedules=options.runs,
        # The load of this host says nothing about that of an engine.
        threads=1
        if target
        else options.n or (1 if place.is_in_container and options.on != "sim" else None),
        allow_hosts=tuple(options.allow_hosts),
        dask_address=options.dask,
        planted_bug=options.plant,
        findings_folder=options.save,
        first_only=options.first,
        plain_random=options.random,
        only_points=options.points,
        strict=options.strict,
        started=started,
    )
    hunt = Hunt(project, request, corpus)
    bases = plural(len(hunt.bases), "scenario")
    print(f"hunting with {bases} on {options.on}, seed {seed}; press Ctrl-C to stop", flush=True)
    print(*hunt.overview, sep="\n", flush=True)
    progress = HuntProgress()
    try:
        with (
            replacing(project.reports(None), [HUNT_REPORT, HUNTED], SETTING),
            kubernetes_options.runner_pod_for(options, target, project, compiled),
            place.sessions(project.root, project.config),
            deferring_stops(),
        ):
            result = hunt.run(progress)
    finally:
        progress.clear()
    if result.stats.build_failure:
        raise UsageError(sanitize(result.stats.build_failure))
    if corpus is not None:
        unit = "h simulated" if result.stats.is_simulated else "h in scenarios"
        totals = f"{corpus.runs} runs, {corpus.simulated_seconds / 3600:.1f} {unit}"
        print(f"{plural(corpus.hunts, 'hunt')} in {display_path(options.corpus)}: {totals}")
    print(*terminal_summary(result.stats, hunt.bases), sep="\n")
    if result.unresolved is not None:
        print(f"schedules that did not pass: {os.path.relpath(result.unresolved)}")
    if result.points is not None:
        print(f"failure points: {os.path.relpath(result.points)}")
    print(f"report: {os.path.relpath(result.report)}")
    return exit_status(result.stats)


def _parser() -> Parser:
    parser = Parser(
        "hunt",
        "Search for fault schedules that violate an invariant, and save each finding as a plan.",
        examples=["planc hunt plans/store.plan --for 10m", "planc hunt --runs 100 --seed 7"],
        statuses={
            CLEAN: "nothing has failed, or only advisories and known bugs have",
            FINDINGS: "there is a finding, new or earlier; with --strict, also an advisory",
            CANNOT_RUN: "nothing could run",
            INCONCLUSIVE: "no incident was judged, or a run under tolerated faults is undecided",
        },
    )
    parser.paths()
    parser.section("search")
    parser.option("--for", dest="seconds", type=_seconds, metavar="TIME",
                  help="total time, as in 90s or 8h (default: 10m without --runs)")  # fmt: skip
    parser.option("--runs", type=whole_number(1, limits.CAP), metavar="N",
                  help="maximum number of schedules; replays and points do not count")  # fmt: skip
    parser.option("-x", "--first", action="store_true", help="stop at the first finding")
    parser.option("--strict", action="store_true",
                  help="also fail for advisories that no `allow` accepts")  # fmt: skip
    parser.option("--points", action="store_true",
                  help="only try the failure points of each operation and recovery")  # fmt: skip
    parser.option("--random", action="store_true",
                  help="use only plain random schedules")  # fmt: skip
    parser.option("--seed", type=whole_number(0), metavar="N",
                  help="seed from which the schedules are generated (default: random)")  # fmt: skip
    parser.option("--plant", action=OnePlant, metavar="BUG", help="enable a planted bug")
    parser.section("execution")
    parser.backend("the backend (default: the first of sim, local and docker that fits)")
    parser.option("-n", type=whole_number(1, limits.PROCESSES), metavar="N",
                  help="concurrent runs (default: as many as the host has room for)")  # fmt: skip
    parser.allow_host()
    engine_options.add_option(parser)
    parser.dask()
    parser.section("output")
    parser.option("--corpus", type=output_folder, metavar="DIR",
                  help="folder with which a hunt continues where the last one ended")  # fmt: skip
    parser.option(
        "--save",
        type=output_folder,
        metavar="DIR",
        help="folder for findings (default: plans/found, or next to a plan with services)",
    )
    kubernetes_options.add_options(parser)
    return parser


def _seconds(text: str) -> float:
    """Parse a duration in plan syntax for argparse. The unit `m` also means minutes."""
    number = text.rstrip("abcdefghijklmnopqrstuvwxyz")
    suffix = text[len(number) :]
    unit = UNITS.get("min" if suffix == "m" else suffix)
    try:
        value = float(number) * unit.factor if unit and unit.type == "duration" else 0.0
    except ValueError:
        value = 0.0
    if not 0 < value < float("inf"):
        raise UsageError(f"`{text}` is not a duration", "write it as 90s, 10m or 8h")
    require_within(limits.DURATION, value, text)
    return value
