"""Entry point of the reader, which turns Compose files into a validated `Stack`."""

import os
import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from planc_formats.compose import values
from planc_formats.compose.documents import (
    SECTIONS,
    Documents,
    Origin,
    Read,
    missing_file,
    project_name,
)
from planc_formats.compose.file_selection import DEFAULT_FILES as DEFAULT_FILES
from planc_formats.compose.file_selection import choose_files
from planc_formats.compose.host_access import check_host_access, engine_socket_mount
from planc_formats.compose.ports import named_ports
from planc_formats.compose.problems import ComposeError, Problem
from planc_formats.compose.proxy_routes import is_traefik, labelled_routes
from planc_formats.compose.settings import RESOURCES, SERVICE, Converter
from planc_formats.compose.stack import Stack, StackService, plan_name
from planc_formats.compose.validation import check_stack
from planc_formats.compose.yaml_tree import Node

MAX_SERVICES = 250
_SERVICE_NAME = re.compile(r"[A-Za-z0-9._-]{1,63}")


@dataclass(frozen=True, slots=True)
class Selection:
    """The services that start. Without `only`, they are chosen by their profiles."""

    profiles: Sequence[str] = ()
    without: Collection[str] = ()
    """Services that are left out, by their names in a plan."""
    only: Collection[str] | None = None


def read_file(path: str) -> bytes | None:
    """Read a regular file. A pipe or a device could block forever."""
    if not os.path.isfile(path):
        return None
    try:
        with open(path, "rb") as file:
            return file.read(4 * 2**20)
    except OSError as error:
        raise PermissionError(f"cannot be read: {error.strerror}") from None


def load_stack(
    root: str,
    files: Sequence[str],
    selection: Selection = Selection(),
    *,
    environment: Mapping[str, str] | None = None,
    allowed: Collection[str] = (),
    read: Read = read_file,
) -> Stack:
    """Read a stack. Its errors are in `problems`, and are never raised.

    `files` are relative to `root`. A single file may bring others; see `choose_files`.
    Without `environment`, a value that needs a variable which `.env` lacks is not validated.
    `allowed` lists the kinds of host access that planc.yaml allows.
    """
    root = os.path.abspath(root)
    home = (environment or {}).get("HOME") or os.path.expanduser("~")
    documents = Documents(read, root, home, provisional=environment is None)
    stack = Stack(
        problems=documents.problems,
        texts=documents.texts,
        env_files=documents.env_files,
        project_env_files=documents.project_env_files,
        variables=documents.used,
        unset=documents.unset,
        spellings=documents.spellings,
    )
    paths = [os.path.normpath(os.path.join(root, each)) for each in files]
    try:
        _Loader(documents, stack, selection).load(paths, environment or {})
        if not stack.errors:
            stack.port_names = {n: named_ports(each, read) for n, each in stack.services.items()}
            stack.routes = labelled_routes(stack)
            is_exact = selection.only is not None
            if stack.routes:
                _find_proxies(stack, environment, keep=is_exact or "engine-socket" in allowed)
            without = (*selection.without, *map(plan_name, stack.proxies))
            check_stack(stack, without, is_exact, documents.report)
            check_host_access(stack, allowed, environment, documents.report)
    except ComposeError as error:
        stack.problems.append(error.problem)
    stack.problems = list(dict.fromkeys(stack.problems))
    return stack


def _find_proxies(stack: Stack, environment: Mapping[str, str] | None, *, keep: bool) -> None:
    """List the proxies that discover the routes through the engine, and leave them out."""
    for name, service in list(stack.services.items()):
        if is_traefik(service) and (mount := engine_socket_mount(stack, service, environment)):
            stack.proxies.append(name)
            if keep:
                continue
            del stack.services[name], stack.port_names[name]
            stack.inactive[name] = service.settings.get("profiles", [])
            targets = ", ".join(dict.fromkeys(plan_name(each.service) for each in stack.routes))
            message = f"`{name}` is left out because it uses the socket of the container engine"
            help = (
                f"send requests directly to the services that it routes to: {targets}; "
                f"`without {plan_name(name)}` silences this warning"
            )
            stack.problems.append(
                Problem("compose-not-applied", mount.location, message, help, False)
            )


class _Loader:
    def __init__(self, documents: Documents, stack: Stack, selection: Selection) -> None:
        self.documents = documents
        self.stack = stack
        self.selection = selection
        self.converter = Converter(documents.report)

    def load(self, named: list[str], environment: Mapping[str, str]) -> None:
        documents = self.documents
        paths, working_folder = choose_files(documents, named, environment)
        self.stack.files, folder = paths, os.path.dirname(paths[0])
        if working_folder != folder:
            environment = documents.origin(working_folder, environment).variables
        variables = documents.origin(folder, environment).variables
        raw = [*documents.parsed(path, None) for path in paths]
        self.stack.name = project_name(folder, raw, variables)
        origin = Origin(folder, {**variables, "COMPOSE_PROJECT_NAME": self.stack.name})
        document = documents.project([(path, None) for path in paths], origin)
        for key, node in document.value.items():
            if key not in (*SECTIONS, "name", "version", "include"):
                self.converter.unknown(key, node, key, [*SECTIONS, "include"])
        profiles = self.selection.profiles or variables.get("COMPOSE_PROFILES", "").split(",")
        self.services(document, {each.strip() for each in profiles})
        for section in RESOURCES:
            entries = values.mapping(document.get(section) or document.holding({}))
            self.stack.resources[section] = {
                name: self.resource(section, name, node) for name, node in entries.items()
            }

    def services(self, document: Node, profiles: set[str]) -> None:
        nodes = values.mapping(document.get("services") or document.holding({}))
        if not nodes:
            raise document.error("the file has no services", "list them under `services:`")
        if len(nodes) > MAX_SERVICES:
            message = f"the stack has {len(nodes)} services; the limit is {MAX_SERVICES}"
            raise document.value["services"].error(message, "split the stack", "compose-limit")
        for name, node in nodes.items():
            if not _SERVICE_NAME.fullmatch(name):
                help = "use at most 63 letters, digits, `-`, `_` and `.`"
                raise node.error(f"`{name[:70]}` is not a valid service name", help)
            listed = node.get("profiles")
            own = [values.text(each) for each in values.items(listed)] if listed else []
            if self.is_selected(name, own, profiles):
                self.stack.services[name] = self.service(name, node)
            else:
                self.stack.inactive[name] = own

    def is_selected(self, name: str, own: list[str], profiles: set[str]) -> bool:
        if self.selection.only is not None:
            return name in self.selection.only
        enabled = not own or "*" in profiles or bool(profiles.intersection(own))
        return enabled and plan_name(name) not in self.selection.without

    def service(self, name: str, node: Node) -> StackService:
        origin = self.documents.origins["services", name]
        settings = self.converter.convert(node, SERVICE)
        if "build" in settings:
            settings["build"].setdefault("context", origin.folder)
            settings["build"]["args"] = self.inherit(settings["build"].get("args", {}), origin)
        own = self.inherit(settings.get("environment", {}), origin, keep_unset=True)
        merged = self.env_files(node, origin, own) | own
        settings["environment"] = {key: value for key, value in merged.items() if value is not None}
        for other in _implied_dependencies(settings):
            implied = {"condition": "service_started"}
            settings.setdefault("depends_on", {}).setdefault(other, implied)
        return StackService(name, settings, node)

    def inherit(
        self, variables: dict[str, str | None], origin: Origin, *, keep_unset: bool = False
    ) -> dict[str, str | None]:
        """Give each variable without a value the one of the project's environment."""
        found = {}
        for name, value in variables.items():
            if value is None and name in origin.variables:
                value = self.documents.used[name] = origin.variables[name]
            if value is not None or keep_unset:
                found[name] = value
        return found

    def env_files(
        self, service: Node, origin: Origin, own: Mapping[str, str | None]
    ) -> dict[str, str]:
        def lookup(name: str) -> str | None:
            return origin.variables.get(name, own.get(name))

        found: dict[str, str] = {}
        for entry in values.items(service.get("env_file") or service.holding([])):
            path, required = entry.get("path"), entry.get("required")
            if path is None or path.provisional:
                continue
            try:
                raw = entry.get("format") is not None
                variables = self.documents.variables(path.value, path, lookup, found, raw)
                if variables is None and (required is None or values.boolean(required)):
                    raise self.missing(path)
                found |= variables or {}
            except ComposeError as error:
                self.documents.report(error)
        return found

    def missing(self, path: Node) -> ComposeError:
        """An env file is often not committed, so only a run needs it."""
        problem = missing_file(path).problem
        is_error = not self.documents.provisional
        return ComposeError(
            Problem(problem.name, problem.location, problem.message, problem.help, is_error)
        )

    def resource(self, section: str, name: str, node: Node) -> dict[str, Any]:
        found = self.converter.attempt(node, RESOURCES[section], f"{section}.{name}") or {}
        variables = self.documents.origins[section, name].variables
        if found.get("environment") in variables:
            found["content"] = variables[found["environment"]]
        legacy = node.get("external")
        if legacy and (external_name := legacy.get("name")):
            found["name"] = values.text(external_name)
        return found


def _implied_dependencies(settings: dict[str, Any]) -> list[str]:
    modes = (settings.get(key, "") for key in ("network_mode", "ipc", "pid"))
    found = [mode.removeprefix("service:") for mode in modes if mode.startswith("service:")]
    linked = (*settings.get("links", ()), *settings.get("volumes_from", ()))
    return found + [each.partition(":")[0] for each in linked if not each.startswith("container:")]
