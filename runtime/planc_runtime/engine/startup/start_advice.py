"""Advice for a node that could not start because its files are only in the project."""

import os
import re
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path

from planc_host.program_lookup import find_module, on_path
from planc_host.project_environment import search_path
from planc_runtime.engine.builds.command_files import PACKAGE_MANAGERS, words_in
from planc_runtime.engine.nodes.log_tail import last_lines
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.interfaces.node import Launch

_PROJECT_FILES = {
    **dict.fromkeys(PACKAGE_MANAGERS, ("package.json",)),
    **dict.fromkeys(("uv", "poetry", "pdm", "hatch"), ("pyproject.toml",)),
    "make": ("Makefile", "makefile", "GNUmakefile"),
    "just": ("justfile", "Justfile"),
    "go": ("go.mod",),
    "cargo": ("Cargo.toml",),
    "mvn": ("pom.xml",),
    "gradle": ("build.gradle", "build.gradle.kts"),
    "bundle": ("Gemfile",),
    "mix": ("mix.exs",),
    "deno": ("deno.json",),
}
"""The files that tools look for in their working directory."""
_NOT_FOUND = re.compile(r"no such file|ENOENT|cannot find|not found|does not exist", re.IGNORECASE)


def start_advice(node: ClusterNode, config: ScenarioConfig) -> str:
    """Return the line to add to the service of a node that has failed, or ""."""
    has_failed = not node.starts or (not node.killed and (node.node.exit_status or 0) > 0)
    if node.launch is None or not has_failed:
        return ""
    log = last_lines(node.save_log(), 50) if node.starts else []
    for reason, line in _fixes(node.launch, log, config.root, node.service.folder):
        where = f"the service {node.service.name} ({config.line(node.service.location)})"
        return f"help: {reason}; write in {where}:\n    {line}"
    return ""


def _fixes(launch: Launch, log: list[str], root: Path, folder: str) -> Iterator[tuple[str, str]]:
    here, argv = launch.cwd or launch.info.data, launch.argv or ()
    for program in argv[:1]:
        searched = launch.env.get("PATH") or search_path(root, launch.cwd)
        if os.sep not in program and on_path(program, searched) is None:
            for path in (program, f"bin/{program}"):
                if os.path.isfile(root / path):
                    line = f'needs binary {program} from path "{path}"'
                    yield f"{path} is in the project, but not on the PATH", line
            return
    for path in _wanted_paths(words_in(argv), log, here):
        if os.path.isabs(path) or os.path.exists(here / path):
            continue
        is_copied = any(Path(each).is_relative_to(path) for each in launch.files)
        if not is_copied:
            for base in ("", folder):
                # A plain word that also names a folder, such as `server`, is often a subcommand.
                if (os.path.exists if os.sep in path else os.path.isfile)(root / base / path):
                    reason = f"{Path(base, path)} is in the project, but the node runs elsewhere"
                    yield reason, f'cwd "{Path("{project}", base)}"'
    modules = [name for option, name in pairwise(argv) if option == "-m"]
    modules += [each.partition(":")[0] for each in argv[1:] if ":" in each]
    if "PYTHONPATH" not in launch.env:
        for name in (e.partition(".")[0] for e in modules):
            is_missing = name.isidentifier() and find_module(name, (here, *launch.path)) is None
            if is_missing and find_module(name, [root / "src"]):
                yield f"the module {name} is in src", 'env PYTHONPATH = "{project}/src"'


def _wanted_paths(words: list[str], log: list[str], here: Path) -> Iterator[str]:
    yield from words
    for word in words:
        yield from _PROJECT_FILES.get(os.path.basename(word), ())
    # Only the program knows the files that its code opens. A place in the code has a line number.
    for line in filter(_NOT_FOUND.search, log):
        relative = line.replace(f"{here.resolve()}/", "./").replace(f"{here}/", "./")
        for word in words_in([re.sub(r"\S+:\d+", "", relative[:1000])]):
            yield from (word, f"{word}.js")
