"""`planc init` for a service that starts from a command."""

import os
import shlex
from argparse import Namespace
from pathlib import Path

from planc.cli.init.learned_plan import suggest_runs
from planc.cli.init.plan_writer import PlanWriter, announce
from planc.cli.output.progress import NoticeDisplay
from planc.errors import UsageError
from planc.exit_status import CANNOT_RUN, CLEAN, FINDINGS
from planc.init.printable_text import printable
from planc.init.recorded_plan.session import RecordedPlanSession
from planc.init.recording.sources import has_person, source_of
from planc.init.service.proposal import Proposal, unused_options
from planc.init.service.service_project import BACKEND, ServiceProject
from planc.init.service.start_options import StartOptions, variables_of
from planc.init.service.wiring import suggested
from planc.init.starting.stack_session import NotObserved
from planc.project.init_command import init_command


def options_of(given: Namespace) -> StartOptions:
    variables = variables_of(given.variables)
    return StartOptions(given.commands, given.builds, given.setups, given.databases, variables)


def command_line(folder: Path, proposal: Proposal | None, given: Namespace) -> str:
    """Return the command line that does what a proposal and the given options say."""
    found = proposal.options if proposal else StartOptions(["COMMAND"], databases=suggested(folder))
    options = options_of(given).completed_by(found)
    folder /= proposal.folder if proposal else ""
    words = options.words()
    words += [] if given.record is None else ["--record", given.record]
    words += (word for each in given.har or () for word in ("--har", each))
    words += ["--load"] * given.load
    return printable(init_command(folder, *words))


def propose(folder: Path, proposal: Proposal | None, given: Namespace) -> int:
    """Nobody has agreed to a repository's commands yet, so they run only on request."""
    status = CANNOT_RUN if given.har or given.record is not None else CLEAN
    if proposal is None:
        print("nothing was written; to test your service, name the command that starts it:")
        print(f"  {command_line(folder, None, given)}")
        return status
    print(f"from {printable(proposal.source)}, planc proposes:")
    print(f"  {command_line(folder, proposal, given)}", flush=True)
    try:
        is_accepted = has_person() and input("run it? [y/N] ").strip().lower() in ("y", "yes")
    except EOFError:
        is_accepted = False
    if is_accepted:
        options = options_of(given).completed_by(proposal.options)
        return init_service(folder / proposal.folder, options, given)
    print("nothing was run or written; run that command, after correcting any wrong option")
    print("`planc init --help` explains the options, and `planc init --example` writes an example")
    return status


def init_service(folder: Path, options: StartOptions, given: Namespace) -> int:
    """Without a command, the library of an earlier call starts the service."""
    root = Path(os.path.abspath(folder))
    if not root.is_dir():
        raise UsageError(f"there is no folder `{folder}`", "name the folder of the service")
    options.check()
    service = ServiceProject(root, options)
    project, is_update = service.project, service.is_added and not options.commands
    source = source_of(root, given.har or (), given.record, is_update=is_update)
    if service.is_added and source is None:
        raise UsageError(
            f"`{project.plan_path}` already exists; nothing was written",
            "run it with `planc run`, update it with --record or --har, or delete it",
        )
    session = RecordedPlanSession(root, source, announce) if source else None
    try:
        sessions = service.start(NoticeDisplay(), announce, session.attend if session else None)
        writer = PlanWriter(folder, sessions, project, {}, service)
        writer.write(session, with_load=given.load)
    except NotObserved as error:
        problem = str(error).replace("\n", "\n    ")
        raise UsageError(
            f"nothing was written, because the service could not be observed: {problem}",
            _other_options(root, options)
            or "add what it lacks with --build, --setup, --with or --env, and run this again",
        ) from error
    has_gaps = project.plan and project.plan.facts.is_observed and project.plan.gaps
    has_refusals = session and session.replayed and session.replayed.refused_writes
    if (has_gaps or has_refusals) and (more := _other_options(root, options)):
        print(f"note: {more}")
    is_default = project.config.backend == BACKEND
    suggest_runs(folder, "" if is_default else f" {shlex.join(writer.plans)} --on {BACKEND}")
    return FINDINGS if project.has_problems else CLEAN


def _other_options(root: Path, options: StartOptions) -> str:
    words = unused_options(root, options) if options.commands else []
    return printable(f"the repository's files also suggest {shlex.join(words)}") if words else ""
