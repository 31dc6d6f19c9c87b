"""Consistency checks of a stack, and warnings about settings that behave differently in planc."""

import difflib
from collections.abc import Callable, Collection, Iterable, Iterator
from graphlib import CycleError, TopologicalSorter
from itertools import combinations

from planc_formats.compose.problems import ComposeError, Problem
from planc_formats.compose.settings import not_applied
from planc_formats.compose.stack import Stack, StackService, plan_name
from planc_formats.compose.values import split_command
from planc_formats.compose.yaml_tree import Node

_REFERENCE = "compose-reference"


def check_stack(
    stack: Stack, without: Collection[str], exact: bool, report: Callable[[ComposeError], None]
) -> None:
    """Report inconsistencies, and drop the dependencies on services that do not start.

    With `exact`, the services were chosen one by one, so any other service may be missing.
    """
    names: dict[str, str] = {}
    for name, service in stack.services.items():
        if (other := names.setdefault(plan_name(name), name)) != name:
            message = f"`{name}` and `{other}` would both be `{plan_name(name)}` in a plan"
            report(service.node.error(message, "rename one of them", _REFERENCE))
        for error in (
            *_program(service),
            *_dependencies(stack, service, without, exact),
            *_references(stack, service),
            *_differences(stack, service),
        ):
            report(error)
    for error in (*_cycle(stack), *_networks(stack)):
        report(error)


def _program(service: StackService) -> Iterator[ComposeError]:
    settings = service.settings
    if not (settings.get("image") or "build" in settings or service.at("image").provisional):
        message = f"the service `{service.name}` has neither an image nor a build context"
        yield service.node.error(message, "add `image` or `build`")
    if settings.get("deploy", {}).get("replicas", service.replicas) != service.replicas:
        yield service.at("scale").error("`scale` and `deploy.replicas` differ", "remove `scale`")
    for key in ("command", "entrypoint"):
        line = service.at(key).value
        if isinstance(line, str) and (rest := split_command(line)[1]):
            message = f"`{key}` ends at `{rest[0]}`, as in Compose, because no shell runs it"
            help = f'write `{key}: sh -c "..."`'
            yield ComposeError(
                Problem("compose-not-applied", service.at(key).location, message, help, False)
            )


def _suggestion(name: str, known: Iterable[str], otherwise: str) -> str:
    similar = difflib.get_close_matches(name, list(known), 1)
    return f"did you mean `{similar[0]}`?" if similar else otherwise


def _dependencies(
    stack: Stack, service: StackService, without: Collection[str], exact: bool
) -> Iterator[ComposeError]:
    for name, dependency in service.dependencies.items():
        if name in stack.services:
            continue
        del service.settings["depends_on"][name]
        node = service.at("depends_on", name)
        is_written = any(name in text for text in stack.texts.values())
        shown = f"`{name}`" if is_written else "the value of a variable"
        if name not in stack.inactive:
            help = _suggestion(name, stack.services, "define the service, or remove the dependency")
            message = f"`{service.name}` depends on {shown}, which is not a service"
            yield node.error(message, help, _REFERENCE)
        elif dependency.get("required", True) and not exact and plan_name(name) not in without:
            message = f"`{service.name}` depends on {shown}, whose profile is not enabled"
            help = f"add `profiles {stack.inactive[name][0]}` to the `use` statement"
            yield node.error(message, help, _REFERENCE)


def references(service: StackService) -> Iterator[tuple[str, str, Node]]:
    """Yield the section, name and location of each resource that a service uses."""
    for section, entries in (
        ("volumes", service.node.get("volumes")),
        ("secrets", service.node.get("secrets")),
        ("configs", service.node.get("configs")),
        ("secrets", service.at("build").get("secrets") if "build" in service.settings else None),
    ):
        if entries and isinstance(entries.value, list):
            for entry in entries.value:
                kind, source = entry.get("type"), entry.get("source")
                if (
                    source
                    and source.value
                    and (section != "volumes" or (kind and kind.value == "volume"))
                ):
                    yield section, str(source.value), source
    for name in service.settings.get("networks", ()):
        yield "networks", name, service.at("networks", name)


def _references(stack: Stack, service: StackService) -> Iterator[ComposeError]:
    for section, name, node in references(service):
        resource = stack.resources[section].get(name)
        shown = node.quoted() if node.source else f"`{name}`"
        what = f"the {section[:-1]} {shown}"
        if resource is None and (section, name) != ("networks", "default"):
            help = f"declare it under the top-level key `{section}`"
            help += ", or start a path with `./`" if section == "volumes" else ""
            help = _suggestion(name, stack.resources[section], help)
            yield node.error(f"{what} is not declared", help, _REFERENCE)
        elif section in ("secrets", "configs") and resource is not None:
            if not {"file", "environment", "content"} & set(resource):
                help = "give it a `file` or an `environment` variable, in an override file"
                yield node.error(f"{what} has no content that planc can read", help, _REFERENCE)
        elif section == "networks" and resource and resource.get("external"):
            help = "the service joins the test network, where only the stack's services are"
            yield not_applied(node, f"the external network {shown}", help)


def _differences(stack: Stack, service: StackService) -> Iterator[ComposeError]:
    settings = service.settings
    has_own_network = stack.network_owner(service.name) == service.name
    if has_own_network and settings.get("network_mode", "host") not in ("host", ""):
        help = "the service gets its own address on the test network, and its own `localhost`"
        yield not_applied(service.at("network_mode"), "`network_mode`", help)
    for key in ("pid", "ipc", "uts", "userns_mode", "cgroup"):
        if settings.get(key, "") not in ("host", "private", ""):
            yield not_applied(service.at(key), f"`{key}`", "the service gets its own namespace")
    if any(each.endswith("=host-gateway") for each in settings.get("extra_hosts", ())):
        help = "the test network has no route to the host"
        yield not_applied(service.at("extra_hosts"), "`host-gateway`", help)
    if settings.get("pull_policy", "missing") not in PULL_POLICIES:
        help = "the image is pulled if it is missing"
        yield not_applied(service.at("pull_policy"), "this `pull_policy`", help)
    if any(each.startswith("container:") for each in settings.get("volumes_from", ())):
        yield not_applied(service.at("volumes_from"), "the volumes of another container")


PULL_POLICIES = {
    **{name: name for name in ("missing", "always", "never", "build")},
    **dict.fromkeys(("if_not_present", ""), "missing"),
}


def _cycle(stack: Stack) -> Iterator[ComposeError]:
    try:
        TopologicalSorter({n: list(s.dependencies) for n, s in stack.services.items()}).prepare()
    except CycleError as error:
        cycle = error.args[1][::-1]
        node = stack.services[cycle[0]].at("depends_on", cycle[1])
        message = "the services wait for each other: " + " -> ".join(cycle)
        yield node.error(message, "remove one dependency", "compose-cycle")


def _networks(stack: Stack) -> Iterator[ComposeError]:
    """Warn once if Compose would keep two services apart."""
    joined = {
        name: set(service.settings.get("networks") or ("default",))
        for name, service in stack.services.items()
        if not service.settings.get("network_mode")
    }
    for first, second in combinations(joined, 2):
        if not joined[first] & joined[second]:
            named = first if "networks" in stack.services[first].settings else second
            yield not_applied(
                stack.services[named].at("networks"),
                f"the separation of networks: `{first}` and `{second}` can reach each other",
                "all services join one test network; use `partition` to keep them apart",
            )
            return
