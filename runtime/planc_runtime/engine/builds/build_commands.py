"""The build commands of services, whose results all processes of a run share."""

import os
import shlex
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from itertools import chain
from pathlib import Path

from planc_host.atomic_files import write_atomically
from planc_host.output_folders import BUILD_RECORDS
from planc_host.program_lookup import for_project
from planc_host.system_calls import locks
from planc_runtime.engine.builds.build_history import Build, BuildHistory
from planc_runtime.engine.builds.build_process import BuildResult, run_build
from planc_runtime.engine.builds.build_watch import BuildWatch, digest_of, key_of, place_of
from planc_runtime.engine.builds.command_files import named_files, words_in
from planc_runtime.engine.builds.sandboxed_build import build_in_sandbox
from planc_runtime.engine.builds.withheld_builds import (
    Stores,
    forbidding_old_files,
    has_expired,
    stores_of,
    withheld_files,
)
from planc_runtime.engine.nodes.program_lookup import check_installable_needs, program_of
from planc_runtime.engine.nodes.template_rendering import commands_in, render_argv
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.errors import BuildFailed
from planc_runtime.interfaces.node import Launch
from planc_runtime.plan.declarations.entities import Service
from planc_runtime.plan.expressions.compound_expr import Text
from planc_runtime.plan.values.excerpts import redacted
from planc_runtime.plan.values.scope import Scope

_SHOWN_LINES = 15
"""From each end of the output: a compiler's first error matters most, and a build tool's last."""
_SHELL_OPERATORS = frozenset({"&&", "||", "|", ">", ">>"})
_USE_A_SHELL = """a command has no shell; for one, write `build command "sh -c '...'"`"""
_Commands = tuple[tuple[str, ...], ...]


def provide_builds(services: Sequence[Service], config: ScenarioConfig) -> None:
    """Run the builds that are not intact, and keep them so for the scenario. Raises BuildFailed."""
    use, record = config.builds, _record(config)
    if use.services.keys() >= set(services):
        return
    commands = {each: _commands(each, config) for each in (*use.services, *services)}
    sandboxed = {each: commands[each] for each in commands if each.sandbox}
    stores = stores_of(own[: n + 1] for own in sandboxed.values() for n in range(len(own)))
    keys = {each: key_of(repr(commands[each])) for each in commands}
    # Only a sandbox sees all of its build, which includes what the builds before it have withheld.
    keys |= {each: stores[own].after for each, own in sandboxed.items()}
    is_first = not use.services
    # A build that waits for this scenario holds the next lock.
    use.release()
    with _locked(record.with_suffix(".lock")):
        history, users = BuildHistory(record), record.with_suffix(".users")
        # Services that begin alike are built together, since that command may be `make clean`.
        due = {commands[e][0] for e, key in keys.items() if history.is_due(key, keys.values())}
        # A repeated build would come too late for a scenario that has begun.
        if is_first and any(has_expired(each.after, config.root) for each in stores.values()):
            due |= {own[0] for own in sandboxed.values()}
        done: set[tuple[bool, _Commands]] = set()
        withheld = next((each.after for each in reversed(stores.values())), None)
        for service, key in keys.items():
            _require_success(history.last(key), service, config)
            if commands[service][0] in due:
                # A running scenario may start its program again. The second lock is for all runs,
                # because builds of one project share intermediate files.
                with _locked(users), _locked(record.with_name("lock")):
                    watch = BuildWatch(
                        config.root, _mentioned(service, commands[service], config.root)
                    )
                    with forbidding_old_files(None if service.sandbox else withheld, config):
                        result = _run_commands(service, commands[service], stores, done, config)
                    written, only_adds = watch.changes()
                    if service.sandbox:
                        written |= _withheld_digests(key, config.root)
                    history.add(Build(key, service.name, *result, written, only_adds))
                _require_success(history.last(key), service, config)
        # A fixture's cluster may stay up until the very test has ended that would wait for it.
        if config.options.hold_fd is None:
            use.lock.enter_context(_locked(users, shared=True))
    use.services.update(keys)
    use.withheld = withheld


def require_own_build(launch: Launch, service: Service, config: ScenarioConfig) -> None:
    """Raise BuildFailed if a node would run the program of another service."""
    with config.builds.own_reads():
        built, named = config.builds.services, named_files(launch, service, config.root)
    if service not in built or len(built) == 1:
        return
    history, key = BuildHistory(_record(config)), built[service]
    for file in named:
        if other := history.replacer(key, key_of(place_of(file))):
            raise BuildFailed(
                f"{_subject(service, config)} wrote {os.path.relpath(file, config.root)}, which "
                f"the build of service {other.service!r} has replaced",
                help="let each build write to a path of its own",
            )


def _withheld_digests(store: str, root: Path) -> dict[str, str]:
    files = withheld_files(store, root)
    return {key_of(path): digest_of(copy) if copy else "" for path, copy in files.items()}


def _record(config: ScenarioConfig) -> Path:
    run = config.options.run_id or config.builds.own_id
    return config.root / BUILD_RECORDS / f"{key_of(run)}.json"


def _subject(service: Service, config: ScenarioConfig) -> str:
    return f"{config.line(service.location)}: the build of service {service.name!r}"


def _commands(service: Service, config: ScenarioConfig) -> _Commands:
    subject = _subject(service, config)
    return tuple(_arguments(each, subject) for each in commands_in(service.build_command))


def _run_commands(
    service: Service,
    commands: _Commands,
    stores: Mapping[_Commands, Stores],
    done: set[tuple[bool, _Commands]],
    config: ScenarioConfig,
) -> BuildResult:
    """Skip the first commands if another service has just run them, and add the rest to `done`."""
    for count, argv in enumerate(commands, 1):
        if (step := (service.sandbox, commands[:count])) in done:
            continue
        program = _program(service, argv[0], config.root, _subject(service, config))
        config.announce(f"building {service.name}: {shlex.join(argv)}")
        began = time.monotonic()
        if service.sandbox:
            result = build_in_sandbox(
                (program, *argv[1:]), stores[commands[:count]], service, config
            )
        else:
            result = run_build((program, *argv[1:]), config.root, {})
        if result.failure:
            return result._replace(failure=f"`{redacted(shlex.join(argv))}` {result.failure}")
        config.announce(f"built {service.name} ({time.monotonic() - began:.1f} s)")
        done.add(step)
    return BuildResult()


def _mentioned(service: Service, commands: _Commands, root: Path) -> list[Path]:
    """Return the paths that a service's commands may name, which can be outside the project."""
    pieces = service.command.pieces if isinstance(service.command, Text) else [service.command]
    words = words_in([*chain(*commands), *(each for each in pieces if isinstance(each, str))])
    paths = [root / (for_project(each, root) or program_of(service, each, root)) for each in words]
    # A word may follow `{project}`.
    return paths + [root / each.lstrip("/") for each in words]


def _require_success(build: Build | None, service: Service, config: ScenarioConfig) -> None:
    if build is not None and build.failure:
        message = f"{_subject(service, config)} failed: {build.failure}"
        raise BuildFailed(message, help=_excerpt(build.output, config.folder / "build.log"))


def _arguments(command: object, subject: str) -> tuple[str, ...]:
    try:
        argv = render_argv(command, Scope())
    except ValueError:
        argv = ()
    if not argv:
        raise BuildFailed(f"{subject} is empty or has an unclosed quote", help="correct it")
    # The first program might ignore the rest, and succeed without building anything.
    if operator := next((each for each in argv if each in _SHELL_OPERATORS), None):
        raise BuildFailed(f"{subject} contains `{operator}`", help=_USE_A_SHELL)
    return argv


def _program(service: Service, name: str, root: Path, subject: str) -> str:
    declared = program_of(service, name, root)
    if found := root / declared if os.sep in declared else for_project(name, root):
        return str(found)
    check_installable_needs(service, root)
    fix = _USE_A_SHELL if "=" in name or name == "cd" else "install it where the scenarios run"
    raise BuildFailed(f"{subject} needs `{name}`, which is not on the PATH", help=fix)


def _excerpt(output: str, log: Path) -> str:
    lines = output.strip("\n").splitlines()
    with suppress(OSError):
        write_atomically(log, output)
    if (omitted := len(lines) - 2 * _SHOWN_LINES) > 1:
        lines[_SHOWN_LINES:-_SHOWN_LINES] = [f"({omitted:,} more lines are in {log})"]
    return "\n".join(f"    {line[:500]}" for line in lines)


@contextmanager
def _locked(file: Path, *, shared: bool = False) -> Iterator[None]:
    with ExitStack() as stack:
        # A read-only project, or a file system without locks, builds without the lock.
        with suppress(OSError):
            file.parent.mkdir(parents=True, exist_ok=True)
            stack.enter_context(locks.holding(file, shared=shared))
        yield
