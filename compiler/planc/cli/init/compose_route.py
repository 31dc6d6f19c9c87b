"""`planc init` for a Compose file."""

import os
import shlex
import sys
from argparse import Namespace
from collections.abc import Sequence
from pathlib import Path

from planc.cli import engine_options
from planc.cli.console import colored
from planc.cli.init import command_route
from planc.cli.init.learned_plan import IF_EXISTS, conclude, describe, save, suggest_runs
from planc.cli.init.new_files import refuse_to_overwrite
from planc.cli.init.plan_writer import PlanWriter, announce
from planc.cli.output.progress import NoticeDisplay
from planc.cli.place import OPT_IN, Place
from planc.diagnostics.render import render
from planc.errors import UsageError
from planc.exit_status import CANNOT_RUN, CLEAN, FINDINGS
from planc.init.project_files import StackProject, stack_project
from planc.init.recorded_plan.session import RecordedPlanSession
from planc.init.recording.entry_points import service_ports
from planc.init.recording.sources import Source, source_of
from planc.init.recording.survey.api_discovery import is_database, published_entries
from planc.init.service.declared_commands import looks_like_service
from planc.init.service.proposal import proposal_for
from planc.init.starting.compose_files import origin_of_files
from planc.init.starting.stack_facts import long_running
from planc.init.starting.stack_session import NotObserved, StackSessions, naming_drivers
from planc.project.host_capabilities import HostCapabilities, missing_on_engine
from planc.project.init_command import init_command

# The engine may be missing, or only the package that talks to it. The remedy says which.
NO_ENGINE = "planc cannot use a container engine"


def init_stack(folder: Path, compose_files: Sequence[str], again: str, given: Namespace) -> int:
    """`again` is the command that generates the plan from the running stack."""
    root = Path(os.path.abspath(folder))
    project = stack_project(root, *compose_files)
    place, remedies = (Place(), []) if project.errors else _docker(root, given)
    failure = NO_ENGINE if remedies else "of --no-start" * given.no_start
    is_asked = bool(given.har) or given.record is not None
    offer = "" if given.no_start else _obstacle(root, project, remedies)
    proposal = proposal_for(root) if offer else None
    if offer and not given.file and (proposal or _has_own_code(root, project)):
        option = ["--no-start"] if remedies else ["-f", compose_files[0]]
        own = init_command(folder, *option)
        print(f"{offer}; for a plan of {compose_files[0]} all the same, run `{own}`")
        for remedy in remedies:
            print(f"to use containers: {remedy}")
        return command_route.propose(folder, proposal, given)
    if is_asked and remedies:
        other = command_route.command_line(folder, proposal, given)
        raise UsageError(
            "a recording needs a container engine; nothing was written",
            f"{remedies[0]}; or start the service without containers: {other}",
        )
    session = None if project.errors or failure else _recording_session(root, project, given)
    is_added = session is not None and (root / project.plan_path).is_file()
    if not is_added:
        refuse_to_overwrite(folder, list(project.files), IF_EXISTS)
    if project.errors or project.plan is None:
        save(folder, project)
        print(render(project.errors, project.sources, color=colored(sys.stdout)), end="")
        print("fix that, then run `planc run`" if project.files else "nothing was written")
        return CANNOT_RUN
    origin = "" if given.file else origin_of_files(folder)
    print(
        f"read {', '.join(project.compose_files)}{origin} (services: {len(project.plan.services)})"
    )
    failure = failure or _observe(folder, project, place, given, session)
    if failure and (is_asked or is_added):
        help = "fix that, and run the command again"
        raise UsageError(f"nothing was learned or written, because {failure}", help)
    if failure:
        save(folder, project)
        describe(folder, project)
        conclude(folder, project)
        path = shlex.quote(str(folder / project.plan_path))
        print(f"warning: could not observe the stack, because {failure}")
        print("  the plan has only what the files show, and guesses which requests succeed")
        print(f"  to replace it with one from the running stack: rm {path} && {again}")
    for remedy in remedies:
        print(f"before the first run: {remedy}")
    on = "" if project.config.backend == "docker" else " --on docker"
    suggest_runs(folder, on + f" {OPT_IN}" * given.allow_remote_engine)
    if offer:
        print(f"\n{offer}; to test your service without containers:")
        print(f"  {command_route.command_line(folder, proposal, given)}")
    return FINDINGS if project.has_problems else CLEAN


def _obstacle(root: Path, project: StackProject, remedies: Sequence[str]) -> str:
    """Return why the Compose file gives no verdict on the project's service, if that is so."""
    if (root / project.plan_path).exists():
        return ""
    if project.plan and all(map(is_database, project.plan.stack.services.values())):
        return "the Compose file has only databases"
    return NO_ENGINE if remedies else ""


def _has_own_code(root: Path, project: StackProject) -> bool:
    services = project.plan.stack.services.values() if project.plan else ()
    return any("build" in each.settings for each in services) or looks_like_service(root)


def _recording_session(
    root: Path, project: StackProject, given: Namespace
) -> RecordedPlanSession | None:
    """Return None if there is nothing to record. Raises UsageError before anything starts."""
    assert project.plan is not None
    stack, exists = project.plan.stack, (root / project.plan_path).is_file()
    source = source_of(root, given.har or (), given.record, is_update=exists)
    has_port = any(entry.port for entry in published_entries(stack, long_running(stack)))
    if source is None or (source == Source() and not has_port):
        return None
    service_ports(stack)  # It raises the error for a stack without an HTTP port.
    session = RecordedPlanSession(root, source, announce)
    session.recording = source.existing(stack)
    return session


def _observe(
    folder: Path,
    project: StackProject,
    place: Place,
    given: Namespace,
    session: RecordedPlanSession | None,
) -> str:
    """Write the plans for the running stack. Return the reason if that fails."""
    missing = missing_on_engine(given.allow_remote_engine)
    root = Path(os.path.abspath(folder))
    sessions = StackSessions(root, project.config, NoticeDisplay())
    writer = PlanWriter(folder, sessions, project, missing)
    try:
        with naming_drivers(root, project.config) as config, place.sessions(root, config):
            writer.write(session, with_load=given.load)
    except UsageError as error:
        if given.record is not None or writer.plans:
            raise
        return f"that ended with an error: {error.message}\n    help: {error.help}"
    except NotObserved as error:
        return "that ended with an error: " + str(error).replace("\n", "\n    ")
    return ""


def _docker(root: Path, given: Namespace) -> tuple[Place, list[str]]:
    """Return where containers run, or else the reason why they cannot, with the fix."""
    try:
        place = engine_options.place_of(given, ["docker"])
        here = None if place.is_in_container else HostCapabilities(root).here("docker", ["restart"])
    except UsageError as error:
        return Place(), [f"{error.message}; {error.help}"]
    if here and "restart" in here.missing:
        return place, ["; ".join([here.missing["restart"], *here.remedies])]
    return place, []
