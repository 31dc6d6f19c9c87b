"""Selection of the installed Python packages that go into the image, and of their files."""

import importlib.util
import json
from collections.abc import Iterable, Iterator
from importlib.metadata import Distribution, PackageNotFoundError, distribution
from pathlib import Path

from packaging.requirements import InvalidRequirement, Requirement
from packaging.utils import canonicalize_name

from planc.errors import UsageError
from planc.execution.remote.runner_image.layer import Layer
from planc_host import OWN_PACKAGES
from planc_host.program_lookup import driver_extras, install_wheels
from planc_host.text_files import decode_text

_CLIENT_EXTRAS = (*driver_extras().values(), "grpc", "inputs", "redis", "tls", "websocket")
_LINUX = {"sys_platform": "linux", "platform_system": "Linux", "os_name": "posix"}


def resolve(
    requirements: Iterable[str], *, client_extras: bool, absent: set[str] | None = None
) -> list[Distribution]:
    """Return what planc and the requirements need on Linux, except planc itself.

    Raises UsageError for a package that is not installed. If only Linux needs it, it is added to
    `absent` instead.
    """
    found = _closure(["planc", *requirements], absent)
    if client_extras:
        for extra in sorted(set(_CLIENT_EXTRAS)):
            try:
                found |= _closure(
                    list(_required_by(distribution("planc"), extra, own=False)), absent
                )
            except UsageError:
                continue  # The extra is not installed.
    return [found[name] for name in sorted(found) if name != "planc"]


def _closure(requirements: list[str], absent: set[str] | None) -> dict[str, Distribution]:
    found: dict[str, Distribution] = {}
    seen: set[tuple[str, str]] = set()
    given = set(requirements)
    while requirements:
        try:
            requirement = Requirement(text := requirements.pop())
        except InvalidRequirement:
            raise UsageError(
                f"`{text}` is not the name of a package", "write it as in `--with redis`"
            ) from None
        if requirement.marker and not requirement.marker.evaluate(_LINUX):
            continue
        name = canonicalize_name(requirement.name)
        try:
            package = found[name] = found.get(name) or distribution(name)
        except PackageNotFoundError:
            package = None
        if package is None and absent is not None and requirement.marker:
            absent.add(f"{name}{requirement.specifier}")
            continue
        if package is None or (
            text in given and not requirement.specifier.contains(package.version, prereleases=True)
        ):
            raise UsageError(
                f"the package `{text}` is not installed beside planc",
                f"the image copies installed packages: {install_wheels(text)}",
            )
        for extra in ("", *requirement.extras):
            if (name, extra) not in seen:
                seen.add((name, extra))
                requirements += _required_by(package, extra, own=not extra)
    return found


def _required_by(package: Distribution, extra: str, *, own: bool) -> Iterator[str]:
    """Yield the requirements of an extra, and with `own` all others.

    Only those that this host does not need have a marker.
    """
    for requirement in map(Requirement, package.requires or ()):
        marker, requirement.marker = requirement.marker, None
        if marker.evaluate({**_LINUX, "extra": extra}) if marker else own:
            is_needed_here = marker is None or marker.evaluate({"extra": extra})
            yield str(requirement) + ("" if is_needed_here else '; sys_platform == "linux"')


def read_requirements(path: Path) -> list[str]:
    """Return the packages in a requirements file of pip, without its options."""
    # Only a comment can have letters outside ASCII.
    text = decode_text(path.read_bytes(), "replace")
    found = []
    for line in " ".join(text.split("\\\n")).splitlines():
        line = f" {line}".partition(" #")[0].partition(" --hash")[0].strip()
        if line.startswith(("-r", "--requirement", "-e", "--editable")):
            raise UsageError(
                f"{path}: planc does not follow `{line}`",
                "repeat `--requirements` for each file, and name other packages with `--with`",
            )
        found += [line] if line and not line.startswith("-") else []
    return found


def is_editable(package: Distribution) -> bool:
    origin = json.loads(package.read_text("direct_url.json") or "{}")
    return bool(origin.get("dir_info", {}).get("editable"))


def add_package(layer: Layer, site: str, package: Distribution) -> None:
    if package.files is None or is_editable(package):
        raise UsageError(
            f"the package `{package.name}` is editable or has no list of its files",
            "install it with pip, without `-e`; modules in the project need no installation",
        )
    for file in package.files:
        source = Path(str(file.locate()))
        if file.parts[0] != ".." and "__pycache__" not in file.parts and source.is_file():
            layer.add(f"{site}/{file}", source)


def add_planc(layer: Layer, site: str) -> None:
    """Add the code of planc that is running, whether it is a wheel's or a checkout's."""
    for name in (*OWN_PACKAGES, "planc_libraries"):
        spec = importlib.util.find_spec(name)
        assert spec is not None
        layer.add_tree(f"{site}/{name}", Path(next(iter(spec.submodule_search_locations or ()))))
    planc = distribution("planc")
    for name in ("METADATA", "entry_points.txt"):
        text = planc.read_text(name) or ""
        layer.add(f"{site}/planc-{planc.version}.dist-info/{name}", text.encode())
