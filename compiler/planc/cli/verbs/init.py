"""The command `planc init`: creates a project for a Compose stack, or an example project."""

from __future__ import annotations

import os
import shlex
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack
from functools import partial
from importlib import resources
from importlib.resources.abc import Traversable
from pathlib import Path
from typing import TYPE_CHECKING

from planc.cli import engine_options
from planc.cli.arguments import Parser
from planc.config import CONFIG
from planc.errors import UsageError
from planc.exit_status import CANNOT_RUN, CLEAN
from planc_vocabulary.platform_support import where

if TYPE_CHECKING:
    from argparse import Namespace

    from planc.scaffold.project_files import StackProject
    from planc.scaffold.recording.sources import Recorder

_NO_START = "--no-start"
_IF_EXISTS = "run it with `planc run`, add to it with --record or --har, or rename it"


def main(arguments: Sequence[str]) -> int:
    parser = Parser(
        "init",
        "Create a small working project: a plan, a service, a library and planc.yaml. "
        "Next to a Compose file, start its stack, record how you use it, and write a plan that "
        "checks those writes. Without a terminal or a recording, guess the requests.",
        examples=[
            "planc init demo",
            "planc init",
            "planc init --record 'npm run test:api'",
            "planc init --har session.har",
            "planc init -f compose.dev.yaml",
            "planc init --system postgres",
        ],
    )
    parser.add_argument(
        "folder",
        nargs="?",
        default=".",
        metavar="DIR",
        help="the folder of the project (default: the working directory)",
    )
    kind = parser.add_mutually_exclusive_group()
    kind.add_argument(
        "--example", action="store_true", help="write the example even next to a Compose file"
    )
    kind.add_argument(
        "--system",
        metavar="NAME",
        help="write a plan for a server with a bundled library, such as postgres or redis",
    )
    kind.add_argument(
        "-f",
        "--file",
        action="append",
        metavar="FILE",
        help="the Compose file; repeat it to merge several (default: as Compose chooses)",
    )
    source = parser.add_mutually_exclusive_group()
    source.add_argument(
        "--record",
        metavar="COMMAND",
        help="learn from the requests that this command sends to $PLANC_URL or a published port",
    )
    source.add_argument(
        "--har",
        action="append",
        metavar="FILE",
        help="learn from a HAR file, as a browser saves it; repeat it for several",
    )
    source.add_argument(
        _NO_START,
        action="store_true",
        help="write the plan for a stack from its files alone, without starting it",
    )
    engine_options.add_option(parser)
    given = parser.read(arguments)
    folder = Path(given.folder)
    is_stack = not given.example and given.system is None
    compose_files = _compose_files(folder, given.file or ()) if is_stack else []
    if (given.har or given.record is not None) and not compose_files:
        raise UsageError(
            "a recording is replayed against a Compose stack, but there is none",
            "run this next to a Compose file, or name one with -f FILE",
        )
    if given.system is not None:
        return _init_system(folder, given.system)
    if compose_files:
        again = shlex.join(["planc", "init", *(each for each in arguments if each != _NO_START)])
        return _init_stack(folder, compose_files, again, given)
    reports, files = _example_files(folder)
    _write(folder, files, "name another folder: planc init DIR")
    _advise_on_gitignore(folder, reports)
    for inner in () if given.example else _folders_with_stacks(folder):
        command = f"planc init {shlex.quote(str(inner))}"
        print(f"note: this is an example; `{command}` writes a plan for the Compose file there")
    _next_steps(
        folder,
        {
            "planc check": "reports errors",
            "planc run": f"runs the plan on the simulator{where('sim')}",
            "planc run --on local": f"runs it on real processes{where('local')}",
            "planc mutate": "shows that the scenarios catch the planted bug",
            "planc mutate --controls": "shows that each expectation can fail",
        },
    )
    return CLEAN


def _example_files(folder: Path) -> tuple[str, dict[str, bytes]]:
    """Return the example's report folder, which is not one of the project's own, and its files."""
    from planc.scaffold.project_files import unused_folder

    files = {name: data for name, data in starter_files() if not _is_preserved(folder / name)}
    reports = unused_folder(folder, "reports")
    files[CONFIG] = files[CONFIG].replace(b": reports\n", f": {reports}\n".encode())
    if ".gitignore" in files:
        files[".gitignore"] = files[".gitignore"].replace(b"reports/", f"{reports}/".encode())
    return reports, files


def _advise_on_gitignore(folder: Path, reports: str) -> None:
    """Name the outputs that the project's .gitignore does not list."""
    try:
        lines = (folder / ".gitignore").read_text("utf-8-sig", "replace").splitlines()
    except OSError:
        lines = []
    listed = {line.rstrip().strip("/") for line in lines}
    if missing := [f"{name}/" for name in (".planc", reports) if name not in listed]:
        print(f"note: add {' and '.join(missing)} to {folder / '.gitignore'}")


def _init_system(folder: Path, system: str) -> int:
    from planc.scaffold.system_project import BACKEND, missing_prerequisites, system_project

    root = Path(os.path.abspath(folder))
    config, path, texts = system_project(root, system)
    files = {name: text.encode() for name, text in texts.items()}
    _write(folder, files, "run it with `planc run`, or rename it to get a new one")
    _advise_on_gitignore(folder, config.reports)
    for remedy in missing_prerequisites(root, config, path):
        print(f"before the first run: {remedy}")
    run = "planc run" if config.backend == BACKEND else f"planc run {path} --on {BACKEND}"
    _next_steps(folder, {run: f"runs the plan on real servers{where(BACKEND)}"})
    return CLEAN


def _compose_files(folder: Path, named: Sequence[str]) -> list[str]:
    from planc.scaffold.compose_files import compose_files

    return compose_files(folder, named)


def _folders_with_stacks(folder: Path) -> list[Path]:
    """Return the first few subfolders that have a Compose file."""
    from planc.scaffold.compose_files import candidates

    return [each for each in sorted(folder.glob("[!.]*")) if candidates(each)][:3]


def _init_stack(folder: Path, compose_files: Sequence[str], again: str, given: Namespace) -> int:
    """`again` is the command that generates the plan from the running stack."""
    from planc.cli.console import colored
    from planc.diagnostics.render import render
    from planc.scaffold.compose_files import origin_of_files
    from planc.scaffold.project_files import stack_project
    from planc.scaffold.recording.sources import recorder_for

    root = Path(os.path.abspath(folder))
    project = stack_project(root, *compose_files)
    place, remedies = (engine_options.Place(), []) if project.errors else _docker(root, given)
    failure = "there is no container engine" if remedies else "of --no-start" * given.no_start
    is_asked = bool(given.har) or given.record is not None
    if is_asked and remedies:
        raise UsageError("a recording needs a container engine; nothing was written", remedies[0])
    recorder = None
    if project.plan and not project.errors and not failure:
        recorder = recorder_for(root, project.plan.stack, given.har or (), given.record)
    is_added = recorder is not None and (root / project.plan_path).is_file()
    if not is_added:
        refuse_to_overwrite(folder, list(project.files), _IF_EXISTS)
    if not project.errors and not failure:
        failure = _observe(root, project, place, given, recorder)
        if failure and (is_asked or is_added):
            help = "fix that, and run the command again"
            raise UsageError(f"nothing was learned or written, because {failure}", help)
    if is_added:
        _add_to_plan(folder, project)
    else:
        _write(folder, {name: text.encode() for name, text in project.files.items()}, _IF_EXISTS)
    if project.errors or project.plan is None:
        print(render(project.errors, project.sources, color=colored(sys.stdout)), end="")
        print("fix that, then run `planc run`" if project.files else "nothing was written")
        return CANNOT_RUN
    origin = "" if given.file else origin_of_files(folder)
    print(
        f"read {', '.join(project.compose_files)}{origin} (services: {len(project.plan.services)})"
    )
    _describe(folder, project)
    if failure:
        path = shlex.quote(str(folder / project.plan_path))
        print(f"warning: could not observe the stack, because {failure}")
        print("  the plan has only what the files show, and guesses which requests succeed")
        print(f"  to replace it with one from the running stack: rm {path} && {again}")
    for remedy in remedies:
        print(f"before the first run: {remedy}")
    on = "" if project.config.backend == "docker" else " --on docker"
    on += f" {engine_options.OPT_IN}" * given.allow_remote_engine
    _next_steps(
        folder,
        {
            f"planc run{on}": "injects these faults, and checks the writes",
            f"planc hunt{on} --for 5m": "tries many more faults",
        },
    )
    return CLEAN


def _describe(folder: Path, project: StackProject) -> None:
    from planc.scaffold.plan_summary import plan_notes, summary_lines
    from planc.scaffold.plan_syntax import printable

    assert project.plan is not None
    plan = project.plan
    print(*summary_lines(plan), sep="\n")
    for note in (*project.left_out.values(), *plan.facts.notes, *plan_notes(plan)):
        print(f"note: {printable(note)}")
    _advise_on_gitignore(folder, project.config.reports)
    for warning in plan.facts.warnings:
        print(f"warning: {printable(warning)}")
    for name in (each for each in plan.draft.variables if each not in os.environ):
        print(
            f"before the first run: export {name}=...  # the recorded secret, which the plan lacks"
        )


def _add_to_plan(folder: Path, project: StackProject) -> None:
    from planc.atomic_write import write_atomically
    from planc.scaffold.plan_additions import add_to_existing
    from planc.scaffold.plan_syntax import printable

    text, lines = add_to_existing(Path(os.path.abspath(folder)), project)
    _write(folder, {name: each.encode() for name, each in project.files.items()}, _IF_EXISTS)
    if text is not None:
        path = folder / project.plan_path
        try:
            write_atomically(path, text)
        except OSError as error:
            raise UsageError(
                f"cannot write `{path}`: {error.strerror}; it is unchanged",
                "check the permissions and the free space of the folder",
            ) from error
        print(f"changed {path}")
    print(*map(printable, lines), sep="\n")


def _observe(
    root: Path,
    project: StackProject,
    place: engine_options.Place,
    given: Namespace,
    recorder: Recorder | None,
) -> str:
    """Base the project's plan on the running stack. Return the reason if that fails."""
    from planc.cli.output.progress import NoticeDisplay
    from planc.project.host_capabilities import missing_on_engine
    from planc.scaffold.project_files import observe_project
    from planc.scaffold.stack_session import NotObserved, StackSessions, naming_drivers

    missing = missing_on_engine(given.allow_remote_engine)
    sessions = StackSessions(root, project.config, NoticeDisplay())
    try:
        with naming_drivers(root, project.config) as config, place.sessions(root, config):
            observe_project(sessions, project, missing, recorder, partial(print, flush=True))
    except UsageError as error:
        if given.record is not None:
            raise
        return f"that ended with an error: {error.message}\n    help: {error.help}"
    except NotObserved as error:
        return "that ended with an error: " + str(error).replace("\n", "\n    ")
    return ""


def _docker(root: Path, given: Namespace) -> tuple[engine_options.Place, list[str]]:
    """Return where containers run, or else the reason why they cannot, with the fix."""
    from planc.project.host_capabilities import HostCapabilities

    try:
        place = engine_options.place_of(given, ["docker"])
        here = None if place.engine else HostCapabilities(root).here("docker", ["restart"])
    except UsageError as error:
        return engine_options.Place(), [f"{error.message}; {error.help}"]
    if here and "restart" in here.missing:
        return place, ["; ".join([here.missing["restart"], *here.remedies])]
    return place, []


def _write(folder: Path, files: Mapping[str, bytes], help: str) -> None:
    """Write all files or none."""
    refuse_to_overwrite(folder, list(files), help)
    with ExitStack() as undo:
        try:
            for name, data in files.items():
                path = folder / name
                for parent in reversed([each for each in path.parents if not each.exists()]):
                    parent.mkdir()
                    undo.callback(parent.rmdir)
                with path.open("xb") as file:
                    undo.callback(path.unlink)
                    file.write(data)
        except OSError as error:
            raise UsageError(
                f"cannot write `{path}`: {error.strerror}; nothing was written",
                "check the permissions and the free space of the folder",
            ) from error
        undo.pop_all()
    for name in files:
        print(f"wrote {folder / name}")


def starter_files() -> Iterator[tuple[str, bytes]]:
    """Yield the names and the contents of the project's files."""
    yield from _walk_files(resources.files("planc.cli") / "starter", "")


def _is_preserved(path: Path) -> bool:
    """Return whether an existing file is left unchanged. Most projects have their own
    .gitignore.
    """
    return path.name == ".gitignore" and path.exists()


def refuse_to_overwrite(folder: Path, names: Sequence[str], help: str) -> None:
    if folder.exists() and not folder.is_dir():
        raise UsageError(f"`{folder}` is a file", "name a folder: planc init DIR")
    existing = [name for name in names if os.path.lexists(folder / name)]
    if existing:
        raise UsageError(f"`{folder / existing[0]}` already exists; nothing was written", help)


def _walk_files(folder: Traversable, prefix: str) -> Iterator[tuple[str, bytes]]:
    for entry in sorted(folder.iterdir(), key=lambda each: each.name):
        if entry.is_dir() and entry.name != "__pycache__":
            yield from _walk_files(entry, f"{prefix}{entry.name}/")
        elif entry.is_file():
            yield f"{prefix}{entry.name}", entry.read_bytes()


def _next_steps(folder: Path, commands: Mapping[str, str]) -> None:
    cd_prefix = "" if folder == Path(".") else f"cd {shlex.quote(str(folder))} && "
    print("\ntry it:")
    for command, description in commands.items():
        print(f"  {cd_prefix}{command:<23} # {description}")
