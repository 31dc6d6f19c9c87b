"""The command `planc init`: chooses between a start command, a Compose stack and an example."""

import os
import shlex
from collections.abc import Iterator, Sequence
from importlib import resources
from importlib.resources.abc import Traversable
from pathlib import Path
lazy from argparse import Namespace

from planc.cli import engine_options
from planc.cli.arguments import Parser
from planc.cli.init.new_files import (
    compile_new_plan,
    next_steps,
    write_all,
)
from planc.config import CONFIG
from planc.errors import UsageError
from planc.exit_status import CLEAN
from planc.vocabulary.data_kinds import DATA_KINDS, READS_AND_WRITES
from planc_host.platform_support import where
lazy from planc.cli.init import command_route, compose_route
lazy from planc.cli.init.command_route import options_of
lazy from planc.cli.init.secret_notices import keep_variables
lazy from planc.init.cluster.cluster_plan import cluster_plan
lazy from planc.init.cluster.shard_scenarios import Shards
lazy from planc.init.printable_text import printable
lazy from planc.init.project_files import project_settings, unused_folder
lazy from planc.init.service.library_secrets import secrets_of, without_secrets
lazy from planc.init.service.proposal import proposal_for
lazy from planc.init.service.service_project import has_library
lazy from planc.init.service.wiring import Wiring, wire
lazy from planc.init.starting.compose_files import candidates, compose_files
lazy from planc.init.system_project import BACKEND, missing_prerequisites, system_project
lazy from planc.project.init_command import init_command

_NO_START = "--no-start"
_START_OPTIONS = {
    "commands": ("--command", "COMMAND", "starts the service; a further one starts a worker"),
    "databases": ("--with", "NAME", "starts a database for it, such as postgres, mysql or redis"),
    "builds": ("--build", "COMMAND", "installs or compiles, and may download packages"),
    "setups": ("--setup", "COMMAND", "migrates or seeds the fresh databases before the start"),
    "variables": ("--env", "NAME=VALUE", "sets a variable of the service"),
}


def main(arguments: Sequence[str]) -> int:
    parser = Parser(
        "init",
        "Start your service from its command or its Compose file, record how you use it, and "
        "write a plan that checks those writes. Without a terminal or a recording, guess the "
        "requests. In a folder without a service, create a small example project.",
        examples=[
            "planc init demo",
            "planc init",
            "planc init --command 'npm start' --with postgres --setup 'npm run migrate'",
            "planc init --command 'bin/kv --listen {node.ip}:{port.http}' --nodes 3",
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
        "--example", action="store_true", help="write the example even next to a service"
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
    parser.add_argument(
        "--load",
        action="store_true",
        help="also learn a second plan, in which many clients repeat the writes under faults",
    )
    engine_options.add_option(parser)
    parser.add_argument(
        "--nodes",
        type=int,
        metavar="N",
        help="write a plan to fill in for a replicated system, whose N nodes each run --command",
    )
    parser.add_argument(
        "--shards",
        type=int,
        metavar="N",
        help="with --nodes: the number of groups of nodes among which the keys are divided",
    )
    parser.add_argument(
        "--reshard",
        metavar="COMMAND",
        help="with --shards: moves keys between two shards, as in 'move {source.ip} {target.ip}'",
    )
    parser.add_argument(
        "--data",
        choices=DATA_KINDS,
        metavar="KIND",
        help=f"with --nodes: {', '.join(DATA_KINDS)} (default: keys that are read and written)",
    )
    parser.add_argument(
        "--client",
        metavar="COMMAND",
        help="with --nodes: a program that sends the operations through your own library",
    )
    parser.add_argument(
        "--port",
        action="append",
        default=[],
        metavar="NAME=NUMBER",
        help="with --nodes: a port that a configuration file sets, such as redis=6379; repeatable",
    )
    _add_start_options(parser)
    given = parser.read(arguments)
    folder = Path(given.folder)
    is_started = any(getattr(given, each) for each in _START_OPTIONS)
    is_asked = bool(given.har) or given.record is not None
    is_bundled = given.example or given.system is not None
    if is_started and (is_bundled or given.file or given.no_start):
        raise UsageError(
            "--command and its options exclude --example, --system, -f and --no-start",
            "leave out one or the other",
        )
    if is_asked and is_bundled:
        raise UsageError(
            "a recording is replayed against your own service", "leave out --example or --system"
        )
    if given.load and (is_bundled or given.no_start or given.nodes is not None):
        raise UsageError(
            "--load learns from your own running service",
            "leave out --load, or else --example, --system, --no-start and --nodes",
        )
    if given.reshard is not None and given.shards is None:
        raise UsageError("--reshard moves keys between shards", "add --nodes 6 --shards 3")
    if given.nodes is not None:
        return _init_cluster(folder, given)
    if given.shards is not None:
        raise UsageError(
            "--shards divides the --nodes of your own --command",
            "add --nodes 6, or leave it out and write --system redis-cluster or valkey-cluster",
        )
    if given.data or given.client or given.port:
        raise UsageError(
            "--data, --client and --port describe a replicated system", "add --nodes 3"
        )
    if given.system is not None:
        return _init_system(folder, given.system)
    has_files = any(folder.glob("[!.]*"))
    if is_started or is_asked or given.file or (has_files and not given.example):
        again = shlex.join(["planc", "init", *(each for each in arguments if each != _NO_START)])
        if (status := _init_own_system(folder, again, given)) is not None:
            return status
    write_all(folder, _example_files(folder), "name another folder: planc init DIR")
    compile_new_plan(folder / "plans/first.plan")
    if has_files:
        _advise_on_own_system(folder)
    next_steps(
        folder,
        {
            "planc compile": "checks the plans, and writes their pytest modules",
            "pytest": "runs those modules",
            "planc run": f"does both on the simulator{where('sim')}",
            "planc run --on local": f"runs it on real processes{where('local')}",
            "planc mutate": "shows that the scenarios catch the planted bug",
            "planc diff --against main": "shows whether a branch has weakened a plan",
        },
    )
    return CLEAN


def _example_files(folder: Path) -> dict[str, bytes]:
    """Return the example's files. Its report folder is not one of the project's own."""
    files = dict(starter_files())
    reports = unused_folder(folder, "reports")
    files[CONFIG] = files[CONFIG].replace(b": reports\n", f": {reports}\n".encode())
    return files


def _init_system(folder: Path, system: str) -> int:
    root = Path(os.path.abspath(folder))
    config, path, texts = system_project(root, system)
    files = {name: text.encode() for name, text in texts.items()}
    write_all(folder, files, "run it with `planc run`, or rename it to get a new one")
    compile_new_plan(folder / path)
    for remedy in missing_prerequisites(root, config, path):
        print(f"before the first run: {remedy}")
    run = "planc run" if config.backend == BACKEND else f"planc run {path} --on {BACKEND}"
    next_steps(folder, {run: f"runs the plan on real servers{where(BACKEND)}"})
    return CLEAN


def _init_cluster(folder: Path, given: Namespace) -> int:
    if len(given.commands) != 1 or given.har or given.record is not None:
        raise UsageError(
            "--nodes needs exactly one --command, and excludes --record and --har",
            "write it as in --command 'bin/kv --listen {node.ip}:{port.http}' --nodes 3",
        )
    root = Path(os.path.abspath(folder))
    options = options_of(given)
    data = DATA_KINDS.get(given.data, READS_AND_WRITES)
    wiring = wire(root, options.databases) if options.databases else Wiring()
    shards = None if given.shards is None else Shards(given.shards, given.nodes, given.reshard)
    plan = cluster_plan(root, options, wiring, given.nodes, data, given.client, given.port, shards)
    plan, secrets = without_secrets(plan, secrets_of(options))
    config, texts = project_settings(root, BACKEND)
    path = f"{config.plans}/cluster.plan"
    files = {name: text.encode() for name, text in {**texts, path: plan}.items()}
    write_all(folder, files, "edit it, or rename it to get a new one")
    keep_variables(root, secrets, {})
    for note in (*wiring.notes, "nothing was started"):
        print(f"note: {printable(note)}")
    print(f"before the first run: replace each TODO in {folder / path}")
    run = "planc run" if config.backend == BACKEND else f"planc run {path} --on {BACKEND}"
    steps = {
        "planc check": "lists the lines that are left to fill in",
        run: f"runs the plan on real processes{where(BACKEND)}",
    }
    next_steps(folder, steps)
    return CLEAN


def _add_start_options(parser: Parser) -> None:
    parser.section("a service without containers (each option can be repeated)")
    for name, (flag, metavar, help) in _START_OPTIONS.items():
        parser.option(flag, dest=name, action="append", default=[], metavar=metavar, help=help)


def _init_own_system(folder: Path, again: str, given: Namespace) -> int | None:
    """Return None if the folder shows no system, and the command line needs none."""
    root, options = Path(os.path.abspath(folder)), command_route.options_of(given)
    is_compose = given.file or given.no_start
    if options.commands or (not options.words() and not is_compose and has_library(root)):
        return command_route.init_service(folder, options, given)
    if not options.words() and (files := compose_files(folder, given.file or ())):
        return compose_route.init_stack(folder, files, again, given)
    if proposal := proposal_for(root):
        return command_route.propose(folder, proposal, given)
    if options.words() or given.har or given.record is not None:
        raise UsageError(
            "planc found neither a Compose file nor a command that starts the service",
            f"name the command: {command_route.command_line(folder, None, given)}",
        )
    return None


def _advise_on_own_system(folder: Path) -> None:
    for inner in [each for each in sorted(folder.glob("[!.]*")) if candidates(each)][:3]:
        command = init_command(inner)
        print(f"note: this is an example; `{command}` writes a plan for the Compose file there")
    command = init_command(folder, "--command")
    print(f"note: to test your own service, name the command that starts it: {command} 'COMMAND'")


def starter_files() -> Iterator[tuple[str, bytes]]:
    """Yield the names and the contents of the project's files."""
    yield from _walk_files(resources.files("planc.init") / "demo", "")


def _walk_files(folder: Traversable, prefix: str) -> Iterator[tuple[str, bytes]]:
    for entry in sorted(folder.iterdir(), key=lambda each: each.name):
        if entry.is_dir() and entry.name != "__pycache__":
            yield from _walk_files(entry, f"{prefix}{entry.name}/")
        elif entry.is_file():
            yield f"{prefix}{entry.name}", entry.read_bytes()
