"""Commands that add a package to planc's environment, for the way in which planc was installed.

A bare `pip install` often belongs to another environment. The commands also never take planc itself
from an index, unless it came from one.
"""

import json
import re
import shlex
import shutil
import sys
import tomllib
from collections.abc import Iterable, Sequence
from contextlib import suppress
from importlib import metadata
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit
from urllib.request import url2pathname

from planc_host.project_environment import scripts, separate, site_packages

_PLANC = "planc"
_WITH_EXTRAS = re.compile(r"planc\[(.*)\]")
_OLDEST_PYTHON = (3, 11)


def install_command(requirements: Sequence[str], into: Path | None = None) -> str:
    """Return the command for planc's environment, or for the environment `into`."""
    own = Path(sys.prefix)
    if into is None and (own / "pipx_metadata.json").is_file():
        # pipx would take the extras of planc for a second application. Without --force, it
        # refuses all packages if one is there already.
        return shlex.join(["pipx", "inject", own.name, *_without_extras(requirements), "--force"])
    if into is None and (command := _uv_tool_command(requirements)):
        return command
    environment = into or own
    python = str(scripts(into) / "python") if into else sys.executable
    has_pip = any((each / "pip").is_dir() for each in site_packages(environment))
    if not has_pip and "uv" in _settings(environment):
        return shlex.join(["uv", "pip", "install", "--python", python, *requirements])
    pip = shutil.which("pip")
    is_on_path = pip is not None and Path(pip).parent == Path(python).parent
    return shlex.join([*([] if is_on_path else [python, "-m"]), "pip", "install", *requirements])


def module_advice(top: str, project: Path, extra: str) -> str:
    """Return the remedies for a module of the project's environment, which `extra` may provide."""
    remedies = []
    if requirement := extra or _provider(top, project):
        remedies.append(f"add it to planc's with `{install_command([requirement])}`")
    remedies.append(
        _move_advice(project)
        or "start a service with `command`, because the project's Python is too old for planc"
    )
    return (
        f"`{top}` is in the project's environment, {project}, but a plan's Python code runs in "
        f"planc's, {sys.prefix}; {', or '.join(remedies)}"
    )


def pytest_advice(root: Path) -> str:
    """Return a clause for a pytest that cannot load the project's settings, or ""."""
    if (project := separate(root)) is None:
        return ""
    found = f"; pytest ran in planc's environment, {sys.prefix}, and the project has {project}"
    return f"{found}: to use its packages, {move}" if (move := _move_advice(project)) else found


def _move_advice(project: Path) -> str:
    """Return how to run planc in the project's environment, or "" if its Python is too old."""
    settings = _settings(project)
    version = re.findall(r"\d+", settings.get("version_info") or settings.get("version", ""))
    if version and tuple(map(int, version[:2])) < _OLDEST_PYTHON:
        return ""
    asked = (each for each in _receipt().get("requirements", ()) if each["name"] == _PLANC)
    extras = [*each.get("extras", ()) for each in asked]
    planc = _installed_requirement(_PLANC, extras) or "PATH_OF_PLANC"
    command = install_command([planc], into=project)
    return f"install planc in the project's with `{command}`, and run {scripts(project) / _PLANC}"


def _settings(environment: Path) -> dict[str, str]:
    with suppress(OSError):
        lines = (environment / "pyvenv.cfg").read_text("utf-8", "replace").splitlines()
        return {key.strip(): text.strip() for key, _, text in (e.partition("=") for e in lines)}
    return {}


def _without_extras(requirements: Sequence[str]) -> list[str]:
    """Replace `planc[EXTRA]` with the packages of that extra."""
    extras = _extras_in(requirements)
    declared = (each.partition(";") for each in metadata.requires(_PLANC) or ())
    wanted = [
        name.strip()
        for name, _, marker in declared
        if extras.intersection(re.findall(r"extra == ['\"](.*?)['\"]", marker))
    ]
    return [*wanted, *(each for each in requirements if not _WITH_EXTRAS.fullmatch(each))]


def _extras_in(requirements: Sequence[str]) -> set[str]:
    found = filter(None, map(_WITH_EXTRAS.fullmatch, requirements))
    return {extra.strip() for each in found for extra in each[1].split(",")}


def _receipt() -> dict[str, Any]:
    """Return what `uv tool install` was asked for, or nothing if it did not install planc."""
    with suppress(OSError, ValueError):
        return dict(tomllib.loads(Path(sys.prefix, "uv-receipt.toml").read_text("utf-8"))["tool"])
    return {}


def _uv_tool_command(requirements: Sequence[str]) -> str:
    """uv removes whatever the command does not repeat. Return "" if a source is gone."""
    receipt = _receipt()
    asked = [
        _installed_requirement(
            each["name"],
            {
                *each.get("extras", ()),
                *(_extras_in(requirements) if each["name"] == _PLANC else ()),
            },
            each.get("specifier", ""),
        )
        for each in receipt.get("requirements", ())
    ]
    if not asked or not all(asked):
        return ""
    words = ["uv", "tool", "install", asked[0]]
    for each in (*asked[1:], *(each for each in requirements if not _WITH_EXTRAS.fullmatch(each))):
        words += ["--with", each]
    return shlex.join([*words, *(["--python", receipt["python"]] if "python" in receipt else [])])


def _installed_requirement(name: str, extras: Iterable[str], specifier: str = "") -> str:
    try:
        return _requirement(metadata.distribution(name), extras, specifier)
    except metadata.PackageNotFoundError:
        return ""


def _requirement(package: metadata.Distribution, extras: Iterable[str], specifier: str) -> str:
    """Return the requirement with a package's origin, or "" if that was a file which is gone."""
    name = package.name + (f"[{listed}]" if (listed := ",".join(sorted(extras))) else "")
    origin = json.loads(package.read_text("direct_url.json") or "{}")
    if not (url := origin.get("url")):
        return name + specifier
    if url.startswith("file:") and not Path(url2pathname(urlsplit(url).path)).exists():
        return ""
    if vcs := origin.get("vcs_info"):
        url = f"{vcs['vcs']}+{url}@{vcs['commit_id']}"
    folder = f"#subdirectory={origin['subdirectory']}" if "subdirectory" in origin else ""
    return f"{name} @ {url}{folder}"


def _provider(top: str, project: Path) -> str:
    """Return the requirement for the package that has a module, in the project's version."""
    for package in metadata.distributions(path=list(map(str, site_packages(project)))):
        if any(file.parts[0].partition(".")[0] == top for file in package.files or ()):
            return _requirement(package, (), f"=={package.version}")
    return ""
