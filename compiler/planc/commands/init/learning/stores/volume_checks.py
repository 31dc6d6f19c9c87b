"""Warnings about data that `docker compose down` deletes, because no declared volume holds it."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from difflib import get_close_matches

from planc.commands.init.printable_text import printable
from planc_formats.compose.stack import Stack
from planc_runtime.databases.servers import Host

_NOT_DATA = re.compile(r"(?i)(^|[/._-])(logs?|cache|out|err|sessions?)([/._-]|$)")


def written_folders(host: Host, numbers: Collection[int], since: float) -> list[str]:
    """Return the folder of the plain files with the numbers, unless a volume has some of them."""
    with suppress(OSError):
        files = host.inspector.files_with(host.folders, [str(each) for each in numbers], since)
        files = [e for e in files if not _NOT_DATA.search(e) and not e.startswith(host.data)]
        if files and len(_exposed(host, files)) == len(files):
            folders = [posixpath.dirname(each) for each in files]
            shared = posixpath.commonpath(folders)
            return [shared if shared != "/" else max(folders, key=folders.count)]
    return []


def warnings_about(
    stack: Stack, host: Host, paths: Sequence[str], files: Collection[str]
) -> Iterator[str]:
    """Yield a warning for each of a container's paths that no named volume or bind mount has.

    `files` are those of the paths that are not folders.
    """
    mounts = host.node.launch.container.mounts
    for path, point in _exposed(host, paths).items():
        folder = posixpath.dirname(path) if path in files else path
        if any(each.kind == "tmpfs" and each.target == point for each in mounts):
            where = "a tmpfs"
        else:
            where = "the container's own layer" if point == "/" else "an anonymous volume"
        named = [each.target for each in mounts if each.kind == "volume" and each.source]
        near = next(iter(get_close_matches(folder, named, cutoff=0)), None)
        target = folder if point == "/" else point
        if (
            point == "/"
            and folder in ("/", *(each.folder for each in host.processes))
            and path in files
        ):
            # A volume there would hide later versions of the program.
            fix = "move the file to a folder of its own, and mount a named volume there"
        elif near is None:
            name = f"{host.service}-data"
            name += "-2" * (name in stack.resources.get("volumes", {}))
            fix = (
                f"add `{name}:{target}` to its `volumes`, and `{name}:` to the top-level `volumes`"
            )
        else:
            fix = f"mount a named volume at {target}; the one at {near} does not hold it"
        yield printable(
            f"{host.service} keeps its data in {path}, which is in {where}, "
            f"so `docker compose down` loses it: {fix}"
        )


def _exposed(host: Host, paths: Sequence[str]) -> dict[str, str]:
    """Return the mount point of each path that is outside the declared volumes."""
    mounts = host.node.launch.container.mounts
    targets = [e.target for e in mounts if e.kind == "bind" or (e.kind == "volume" and e.source)]
    try:
        points = host.inspector.mount_points([*paths, *targets])
    except OSError:
        return {}
    declared = points[len(paths) :]
    return {e: point for e, point in zip(paths, points, strict=False) if point not in declared}
