"""Discovery of the files that the stacks of an earlier commit need."""

import posixpath
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path

from planc.source.load import decode
from planc.syntax import nodes as n
from planc.syntax import parse
from planc.syntax.traversal import walk
from planc_host.system_calls.paths import leaves_folder, relative_path
lazy from planc.analysis.compose import stack_inputs as compose_stack_inputs

Fetch = Callable[[str], bytes | None]
"""Copies a file of the commit into the folder, and returns its content."""


def stack_inputs(folder: Path, plans: Mapping[str, bytes], fetch: Fetch) -> set[str]:
    """Fetch the Compose files that plans use, and return the paths that their services read."""

    def inside(path: str) -> str | None:
        inner = relative_path(path, folder)
        return None if leaves_folder(inner) else inner

    def read(path: str) -> bytes | None:
        return None if (inner := inside(path)) is None else fetch(inner)

    found: set[str | None] = set()
    for files, profiles in dict.fromkeys(_uses(folder, plans, read)):
        found.update(map(inside, compose_stack_inputs.input_paths(folder, files, profiles, read)))
    found.update(inside(str(folder / each)) for each in _input_paths(plans))
    return set(filter(None, found))


def _input_paths(plans: Mapping[str, bytes]) -> Iterator[str]:
    """Yield the candidate paths of each file or folder that a setting names."""
    for path, data in plans.items():
        for node in walk(parse(decode(data, path))[0]):
            match node:
                case n.Setting(word="build" | "chart" | "env_from", arguments=(first, *_)):
                    yield from _candidates(path, (first,))
                case n.FileLine(source=n.Text() as source):
                    yield from _candidates(path, (source,))
                case n.Setting(word="manifests" | "values_files", arguments=arguments):
                    yield from _candidates(path, arguments)


def _candidates(plan: str, texts: tuple[n.Expr, ...]) -> Iterator[str]:
    for text in texts:
        match text:
            case n.Text(parts=(str(name),)):
                yield from (posixpath.join(posixpath.dirname(plan), name), name)


def _uses(
    folder: Path, plans: Mapping[str, bytes], read: Fetch
) -> Iterator[tuple[tuple[str, ...], tuple[str, ...]]]:
    """Yield the files and profiles of each `use` of a Compose file."""
    for path, data in plans.items():
        for node in parse(decode(data, path))[0].declarations:
            if not isinstance(node, n.UseStack):
                continue
            files: list[str] = []
            for text in (node.path, *node.files):
                name = "".join(part for part in text.parts if isinstance(part, str))
                places = (str(folder / base / name) for base in (posixpath.dirname(path), ""))
                files += [each for each in places if read(each) is not None][:1]
            if files:
                yield tuple(files), tuple(each.id for each in node.profiles)
