"""The environment variables and hooks with which the processes of a node measure their coverage.

planc cannot know the language of every program that a node's command starts, so a node gets the
variables of all languages. They name subfolders of the node's folder.
"""

import importlib.util
import json
import os
import re
import shutil
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from pathlib import Path, PurePath

from planc_host.atomic_files import write_atomically
from planc_host.bundled_libraries import BUNDLED_FOLDER
from planc_runtime.code_coverage import node_folder
from planc_runtime.code_coverage.measurement_settings import MeasurementSettings
from planc_runtime.code_coverage.node_folder import GO, NODES, SAVERS, UNSAVED, Journal
from planc_runtime.code_coverage.source_tree import own_folders
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.node import Launch
from planc_runtime.results.scenario_coverage import FOLDER
from planc_vocabulary.source_languages import Language

STARTUP = Path(__file__).with_name("coverage_startup")
"""The folder of the hooks. At the front of PYTHONPATH, it makes every Python measure itself."""
PACKAGES = "packages"
"""The subfolder that offers this host's `coverage` to an interpreter that lacks it."""
HOOK_VARIABLES = ("PLANC_COVERAGE", "PLANC_COVERAGE_SAVERS")
"""The variables without which planc's hooks do nothing."""

_DATA_VARIABLES = {
    GO: ("GOCOVERDIR", ""),
    node_folder.V8: ("NODE_V8_COVERAGE", ""),
    node_folder.LLVM: ("LLVM_PROFILE_FILE", "%p-%m.profraw"),
    node_folder.GCOV: ("GCOV_PREFIX", ""),
}
"""The variable for each subfolder, and the file name that it needs."""
_JACOCO_AGENT = re.compile(r"-javaagent:\S*jacoco")
_NODE_HOOK = "save_on_request.cjs"
_CONFLICTING_VARIABLES = ("COVERAGE_PROCESS_START", "COVERAGE_PROCESS_CONFIG", "GCOV_PREFIX_STRIP")
"""Variables of the test process that would redirect or disturb the nodes' measurement."""


def folder_of(directory: Path, name: str) -> Path:
    """Return the folder of a node, given the directory of its scenario."""
    return directory.absolute() / FOLDER / NODES / name


def new_journal(launch: Launch, argv: Sequence[str], own: Mapping[str, str]) -> Journal:
    """Describe a node. `own` are the variables that its service or its image sets."""
    container = launch.container
    build = container.build if container else None
    binds = [each.source for each in container.mounts if each.kind == "bind"] if container else []
    hints = (build and build.context, *binds, launch.cwd, *launch.programs, *launch.path)
    return Journal(
        launch.info.name,
        [os.path.realpath(each) for each in hints if each and os.path.isabs(each)],
        is_built=build is not None,
        redirected=_redirected(argv, own),
        service=launch.service,
        # The import path begins with the folder of the service.
        is_bundled=any(each.name == BUNDLED_FOLDER for each in launch.path[:1]),
    )


def _redirected(argv: Sequence[str], own: Mapping[str, str]) -> dict[str, str]:
    found = {part: name for part, (name, _) in _DATA_VARIABLES.items() if name in own}
    # A JVM does not start with two JaCoCo agents.
    if any(_JACOCO_AGENT.search(each) for each in (*argv, *own.values())):
        found[node_folder.JACOCO] = "JaCoCo agent"
    return found


def measure(env: dict[str, str], launch: Launch, directory: Path) -> None:
    """Prepare the measurement of a node that sees this host's files, and add to its variables.

    Raises CannotRun if the directory is not writable.
    """
    folder = folder_of(directory, launch.info.name)
    for name in _CONFLICTING_VARIABLES:
        env.pop(name, None)
    env |= _prepare_on_host(folder, env, _redirected(launch.argv or (), launch.env))


def prepare_command(folder: Path, env: Mapping[str, str]) -> dict[str, str]:
    """Create the data folder of a command, and return the variables that it needs besides `env`.

    Raises CannotRun if the folder is not writable.
    """
    own = {name: text for name, text in env.items() if text != os.environ.get(name)}
    # A JVM would announce its agent on the standard error, which the plan may check.
    added = _prepare_on_host(folder, env, [*_redirected((), own), node_folder.JACOCO])
    # A command saves its data when it exits, so Node.js needs no hook.
    del added["NODE_OPTIONS"]
    added["PYTHONPATH"] = os.pathsep.join(filter(None, (str(STARTUP), env.get("PYTHONPATH"))))
    return added


def _prepare_on_host(
    folder: Path, env: Mapping[str, str], redirected: Collection[str]
) -> dict[str, str]:
    python_data = folder.parents[1] / f".coverage.{folder.name}"
    added = prepare(folder, folder, python_data, env, redirected)
    with suppress(FileExistsError):
        (folder / PACKAGES / "coverage").symlink_to(coverage_package())
    return added


def prepare(
    folder: Path,
    seen_as: PurePath,
    python_data: PurePath,
    env: Mapping[str, str],
    redirected: Collection[str],
) -> dict[str, str]:
    """Create a node's folder, and return the variables for a node that sees it under `seen_as`.

    `env` is the node's whole environment. The kinds of data in `redirected` are left to the
    service. Raises CannotRun if the folder is not writable.
    """
    settings = MeasurementSettings.of(folder.parents[1])
    try:
        for part in (*_DATA_VARIABLES, node_folder.JACOCO, SAVERS, UNSAVED, PACKAGES, ""):
            (folder / part).mkdir(parents=True, exist_ok=True)
            # The node may run as any user.
            (folder / part).chmod(0o777)
        python = _python_settings(folder, seen_as, python_data, settings)
        # Another command may be reading the file.
        write_atomically(folder / "python.json", json.dumps(python), mode=0o644)
        for hook in (STARTUP / _NODE_HOOK, *map(Path, settings.jvm_agents)):
            if not (folder / hook.name).exists():
                shutil.copyfile(hook, folder / hook.name)
        for file in filter(Path.is_file, folder.glob("[!.]*")):
            file.chmod(0o644)
    except OSError as error:
        raise CannotRun(f"cannot write {folder}: {error.strerror}") from None
    added = dict(
        zip(HOOK_VARIABLES, (f"{seen_as}/python.json", f"{seen_as}/{SAVERS}"), strict=True)
    )
    for part, (name, file_name) in _DATA_VARIABLES.items():
        if part not in redirected:
            added[name] = str(seen_as / part / file_name)
    hook_path = json.dumps(str(seen_as / _NODE_HOOK), ensure_ascii=False)
    options = {
        "NODE_OPTIONS": f"--require {hook_path}",
        "JAVA_TOOL_OPTIONS": ""
        if node_folder.JACOCO in redirected
        else _jvm_options(seen_as, settings),
    }
    return added | {e: f"{text} {env.get(e, '')}".strip() for e, text in options.items() if text}


def coverage_package() -> Path:
    spec = importlib.util.find_spec("coverage")
    assert spec is not None, "planc depends on coverage"
    return Path(spec.origin or "").parent


def _python_settings(
    folder: Path, seen_as: PurePath, data: PurePath, settings: MeasurementSettings
) -> dict[str, object]:
    """Return the settings that coverage_startup/sitecustomize.py reads."""
    return {
        "data": str(data),
        "context": f"{folder.parents[2].name}|{folder.name}",
        "omit": [f"{each}/*" for each in own_folders()],
        "fallback": str(seen_as / PACKAGES),
        "packages": settings.python_packages,
        "include": settings.python_patterns,
        "concurrency": settings.python_concurrency,
    }


def _jvm_options(seen_as: PurePath, settings: MeasurementSettings) -> str:
    # The path of an agent cannot contain these characters.
    if not settings.jvm_agents or not {"=", '"'}.isdisjoint(str(seen_as)):
        return ""
    jacoco, *hooks = (f"-javaagent:{seen_as / Path(each).name}" for each in settings.jvm_agents)
    data = seen_as / node_folder.JACOCO
    jacoco += f"=destfile={data}/jacoco.exec,classdumpdir={data}/classes"
    jacoco += f",includes={':'.join(settings.jvm_classes)}"
    return " ".join(f'"{each}"' for each in (jacoco, *hooks))


def tidy(directory: Path) -> None:
    """Remove what nodes were writing when they died, and gather Go's data in `coverage/go`.

    A Go program that never wrote its counters leaves only its metadata, which Go's tools would
    report as 0.0 % coverage. It is marked as a loss instead.
    """
    folder = directory / FOLDER
    for partial in (*folder.glob(".partial.*"), *folder.glob(f"{NODES}/*/.partial.*")):
        partial.unlink(missing_ok=True)
    for node in folder.glob(f"{NODES}/*"):
        for part in (SAVERS, PACKAGES):
            shutil.rmtree(node / part, ignore_errors=True)
        for jar in node.glob("*.jar"):
            jar.unlink(missing_ok=True)
        for metadata in (node / GO).glob("covmeta.*"):
            if not any((node / GO).glob(f"covcounters.{metadata.suffix[1:]}.*")):
                metadata.unlink(missing_ok=True)
                node_folder.mark_unsaved(node, Language.GO)
        (folder / GO).mkdir(exist_ok=True)
        for file in (node / GO).glob("cov*"):
            with suppress(OSError):
                shutil.copyfile(file, folder / GO / file.name)
