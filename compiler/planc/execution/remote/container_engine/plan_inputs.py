"""Reader of what the generated modules of a session take from this host, beyond the project.

It reads their syntax, so that none of the plan's code runs here.
"""

import ast
import os
from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from planc_formats.compose.host_access import bound_directory
from planc_formats.compose.inputs import Input, service_inputs
from planc_formats.compose.loader import Selection, load_stack
from planc_formats.compose.stack import Stack
from planc_vocabulary.compose_files import HOST_ACCESSES

CONTEXT, MOUNT = "build context", "mount"


@dataclass
class PlanInputs:
    modules: list[Path] = field(default_factory=list)
    """The modules, with their libraries."""
    files: list[Input] = field(default_factory=list)
    texts: list[str] = field(default_factory=list)
    """The texts that may name a variable or a registry."""


def read_inputs(root: Path, modules: Iterable[Path]) -> PlanInputs:
    found, waiting = PlanInputs(), list(modules)
    stacks: dict[tuple[str, ...], list[str]] = {}
    while waiting:
        module = Path(os.path.abspath(waiting.pop()))
        if module in found.modules or not module.is_file():
            continue
        found.modules.append(module)
        found.texts.append(text := module.read_text(encoding="utf-8"))
        for name, call in _calls(ast.parse(text)):
            if name == "library":
                waiting.append(module.parent / _argument(call, 0, "path"))
            elif name == "compose":
                files = tuple(_argument(call, 1, "files"))
                stacks.setdefault(files, []).append(_argument(call, 0, "service"))
            elif name == "service":
                found.files += _of_service(call, root / (_argument(call, None, "folder") or ""))
                paths = _argument(call, None, "env_files") or ()
                found.files += (Input("env file", str(root / each), "") for each in paths)
    for files, services in stacks.items():
        # The runner reports the errors of the stack, and refuses what planc.yaml does not allow.
        selection = Selection(only=services)
        stack = load_stack(
            str(root), files, selection, environment=os.environ, allowed=HOST_ACCESSES
        )
        found.files += _of_stack(stack)
        found.texts += [*stack.texts.values(), *stack.variables, *stack.variables.values()]
        found.texts += (value for each in stack.env_files.values() for value in each.values())
    for each in found.files:
        if each.role in ("Dockerfile", "env file") and os.path.isfile(each.path):
            with suppress(OSError):
                found.texts.append(Path(each.path).read_text(encoding="utf-8", errors="replace"))
    return found


def _of_stack(stack: Stack) -> Iterator[Input]:
    yield from (Input("Compose file", path, "") for path in (*stack.texts, *stack.env_files))
    if not stack.errors:
        for service in stack.services.values():
            yield from service_inputs(stack, service)
            for mount in service.settings.get("volumes", ()):
                volume = stack.resources.get("volumes", {}).get(mount.get("source")) or {}
                if mount["type"] == "volume" and (path := bound_directory(volume)):
                    yield Input(MOUNT, os.path.join(os.path.dirname(stack.files[0]), path), "")


def _of_service(service: ast.Call, folder: Path) -> Iterator[Input]:
    def located(path: str) -> str:
        return os.path.abspath(folder / os.path.expanduser(path))

    for name, call in _calls(service):
        if name == "image_build" and (context := _argument(call, 0, "context")):
            dockerfile = _argument(call, None, "dockerfile") or "Dockerfile"
            yield Input(CONTEXT, located(context), "", dockerfile)
            yield Input("Dockerfile", located(os.path.join(context, dockerfile)), "")
        elif name == "mount" and _argument(call, 0, "kind") in ("bind", "file"):
            source = _argument(call, 2, "source")
            yield from [Input(MOUNT, located(source), "")] if source else ()


def _calls(tree: ast.AST) -> Iterator[tuple[str, ast.Call]]:
    """Yield the calls of `planc.NAME`."""
    for node in ast.walk(tree):
        match node:
            case ast.Call(func=ast.Attribute(value=ast.Name(id="planc"), attr=name)):
                yield name, node


def _argument(call: ast.Call, position: int | None, name: str) -> Any:
    """Return the value of an argument, or None if it is missing or not a literal."""
    nodes = [each.value for each in call.keywords if each.arg == name]
    nodes += call.args[position : position + 1] if position is not None else []
    with suppress(ValueError, IndexError):
        return ast.literal_eval(nodes[0])
    return None
