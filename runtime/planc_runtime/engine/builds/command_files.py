"""The files that a node's command names, directly or through a start script."""

import json
import os
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path

from planc_runtime.engine.nodes.program_lookup import program_of
from planc_runtime.interfaces.node import Launch
from planc_runtime.plan.declarations.entities import Service

PACKAGE_MANAGERS = ("npm", "npx", "pnpm", "yarn", "bun")
_WORD = re.compile(r"""[^\s'"`=:;,&|()<>]+""")
_SHELL_SCRIPT = re.compile(rb"#!.*sh\b")
_COMMENT = re.compile(r"^\s*#.*", re.MULTILINE)
_SCRIPT_BYTES = 1 << 16
_CLASS_OPTIONS = ("-cp", "-classpath", "--class-path", "-jar")
_MODULE_OPTIONS = ("-p", "--module-path")


def words_in(texts: Iterable[str]) -> list[str]:
    """Return arguments and their parts, such as those of `sh -c '...'` and `--config=a.yaml`."""
    return list(dict.fromkeys(e for text in texts for e in (text, *_WORD.findall(text)) if e))


def _has_package_manager(launch: Launch) -> bool:
    return any(os.path.basename(each) in PACKAGE_MANAGERS for each in words_in(launch.argv or ()))


def working_folder(launch: Launch) -> Path:
    """npm moves up to the nearest package, even from a data directory below the project."""
    folder = launch.cwd or launch.info.data
    above = (folder, *folder.resolve().parents) if _has_package_manager(launch) else ()
    return next((each for each in above if os.path.isfile(each / "package.json")), folder)


def named_files(launch: Launch, service: Service, root: Path) -> list[Path]:
    """Return existing files. The original stands for a copy in the data directory."""
    named = _named_paths(launch, service, root)
    return list(dict.fromkeys(path for _, path in named if os.path.isfile(path)))


def class_locations(launch: Launch, service: Service, root: Path) -> list[Path]:
    """Return the folders from which a JVM may load classes, and the jars that it finds there."""
    named = _named_paths(launch, service, root, [launch.env.get("CLASSPATH", "")])
    words = {word for word, _ in named}
    if not any(os.path.basename(each) in ("java", "kotlin") for each in words):
        return []
    folders = [path for _, path in named if os.path.isdir(path)]
    with_jars = [path.parent for _, path in named if path.name == "*"]
    with_jars += [] if words.isdisjoint(_MODULE_OPTIONS) else folders
    if words.isdisjoint((*_CLASS_OPTIONS, *_MODULE_OPTIONS)):
        folders.append(working_folder(launch))
    jars = [path for _, path in named if path.suffix == ".jar"]
    jars += (jar for folder in with_jars for jar in sorted(folder.glob("*.jar")))
    return list(dict.fromkeys([*folders, *jars]))


def _named_paths(
    launch: Launch, service: Service, root: Path, more: Iterable[str] = ()
) -> list[tuple[str, Path]]:
    """Return each word of the command with a path that it may stand for."""
    folder = working_folder(launch)

    def locate(word: str) -> Path:
        path = folder / program_of(service, word, root)
        for name, source in service.copies.items():
            if path.is_relative_to(copy := launch.info.data / name):
                return root / source / path.relative_to(copy)
        return path

    words = words_in([*(launch.argv or ()), *more])
    if _has_package_manager(launch):
        words += words_in(_package_scripts(locate("package.json"), words))
    found = [(word, locate(word)) for word in words]
    for script in [path for _, path in found if os.path.isfile(path)]:
        for word in words_in(_shell_text(script)):
            # Scripts often name a file from their own folder, as in "$(dirname "$0")/api".
            found += [(word, locate(word)), (word, script.parent / word.lstrip("/"))]
    return found


def _package_scripts(manifest: Path, names: list[str]) -> Iterator[str]:
    with suppress(OSError, ValueError, LookupError, TypeError):
        scripts = json.loads(manifest.read_bytes())["scripts"]
        yield from (str(scripts[name]) for name in names if name in scripts)


def _shell_text(path: Path) -> Iterator[str]:
    with suppress(OSError), path.open("rb") as file:
        data = file.read(_SCRIPT_BYTES)
        if path.suffix == ".sh" or _SHELL_SCRIPT.match(data):
            yield _COMMENT.sub("", data.decode("utf-8", "replace"))
