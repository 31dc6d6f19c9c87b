"""Names for the TCP ports of a Compose service."""

import os
import re
from collections.abc import Iterator

from planc_formats.compose.documents import Read
from planc_formats.compose.long_form import REMOTE
from planc_formats.compose.stack import Stack, StackService, plan_name
from planc_vocabulary.products import PRODUCTS

MAX_PORTS = 32
"""The number of named ports. The others are available by number."""

WELL_KNOWN_NAMES = {
    **dict.fromkeys((80, 3000, 4000, 5000, 8000, 8080, 9200), "http"),
    **dict.fromkeys((443, 8443), "https"),
    **dict.fromkeys((1433, 26257), "sql"),
    **{each.port: "sql" if each.is_sql else each.scheme for each in PRODUCTS},
    1883: "mqtt", 2379: "etcd", 9092: "kafka", 11211: "memcached", 50051: "grpc",
}  # fmt: skip
WELL_KNOWN_IMAGES = {
    **{image: each.port for each in PRODUCTS for image in each.images},
    **dict.fromkeys(("elasticsearch", "opensearch"), 9200),
    **dict.fromkeys(("nginx", "httpd"), 80),
    "eclipse-mosquitto": 1883, "etcd": 2379, "kafka": 9092, "memcached": 11211,
}  # fmt: skip
# A program with its product's name counts only as the first word, because of `psql -U postgres`.
_SERVER_PROGRAMS = "|".join(
    f"^{server.program}" if server.program in each.words else server.program
    for each in PRODUCTS
    for server in each.servers
)
_SERVER_COMMAND = re.compile(
    rf"^-|\b(^etcd|{_SERVER_PROGRAMS}|nginx|memcached|\w+-server|gunicorn|uvicorn|"
    r"serve|server|runserver)\b"
)
_CHOOSES_PORT = re.compile(r"port|listen|^-p$|conf|\.cnf|^/etc/", re.IGNORECASE)
_INSTRUCTION = re.compile(r"^[ \t]*(FROM|EXPOSE)[ \t]+([^\n#]*)", re.IGNORECASE | re.MULTILINE)


def declared_ports(service: StackService) -> dict[int, str]:
    """Return the container's TCP ports in `ports` and `expose`, each with its explicit name."""
    found: dict[int, str] = {}
    for port in service.settings.get("ports", ()):
        if port.get("protocol", "tcp") == "tcp" and not found.get(port["target"]):
            found[port["target"]] = port.get("name") or port.get("app_protocol", "")
    for number in _tcp_ports(service.settings.get("expose", ())):
        found.setdefault(number, "")
    return found


def named_ports(service: StackService, read: Read) -> dict[str, int]:
    """Return a service's ports by name. If it declares none, they are those of its image."""
    found = declared_ports(service)
    if "build" in service.settings and not found:
        found = dict.fromkeys(_tcp_ports(_exposed_by_dockerfile(service, read)), "")
    if not found and (number := port_of_image(service)):
        found = {number: ""}
    explicit = {plan_name(name) for name in found.values()}
    names: dict[str, int] = {}
    for number, given in list(found.items())[:MAX_PORTS]:
        name = plan_name(given) if given else WELL_KNOWN_NAMES.get(number, "")
        is_free = name and name not in names and (given or name not in explicit)
        names[name if is_free else f"p{number}"] = number
    return names


def server_ports(stack: Stack, service: StackService) -> tuple[tuple[int, ...], bool]:
    """Return the ports of which a service opens one, and whether that is certain."""
    settings, ports = service.settings, tuple(stack.port_names[service.name].values())
    command = [*settings.get("entrypoint", ()), *settings.get("command", ())]
    if any(port.get("protocol", "tcp") == "tcp" for port in settings.get("ports", ())):
        return ports, True
    if "build" not in settings and ports == (port_of_image(service),):
        if command and not _SERVER_COMMAND.search(" ".join(command)):
            return (), False
        targets = (mount["target"] for mount in settings.get("volumes", ()))
        words = (*command, *settings["environment"], *targets)
        if not settings.get("configs") and not any(map(_CHOOSES_PORT.search, words)):
            return ports, True
        given = (int(each) for each in re.findall(r"port[ =](\d{1,5})\b", " ".join(command)))
        return (*(each for each in given if 0 < each < 65536), *ports), False
    # A worker often shares the image and the `expose` of a server, and has another command.
    others = [each for each in stack.services.values() if each is not service]
    is_shared = any(_program(each) == _program(service) for each in others)
    is_called = any(service.name in each.dependencies for each in others)
    names_port = any(str(port) in word for port in ports for word in command)
    is_server = _SERVER_COMMAND.search(" ".join(command) or "-")
    return (ports if is_server or is_called or names_port or not is_shared else ()), False


def _program(service: StackService) -> object:
    build = service.settings.get("build")
    return (dockerfile_of(service), build.get("target")) if build else service.settings.get("image")


def port_of_image(service: StackService) -> int | None:
    """Return the default port of a well-known image."""
    return WELL_KNOWN_IMAGES.get(image_name(service))


def image_name(service: StackService) -> str:
    """Return the name of a service's image, without its registry, namespace and tag."""
    return re.split("[:@]", service.settings.get("image", "").rpartition("/")[2])[0]


def _tcp_ports(entries: Iterator[str] | list[str] | tuple[str, ...]) -> Iterator[int]:
    for entry in entries:
        if match := re.fullmatch(r"(\d{1,5})(?:-(\d{1,5}))?(?:/tcp)?", entry, re.ASCII):
            first, last = int(match[1]), int(match[2] or match[1])
            yield from range(max(first, 1), min(last, first + MAX_PORTS, 65535) + 1)


def dockerfile_of(service: StackService) -> str | None:
    """Return the path of a service's Dockerfile, if it has one on this host."""
    build = service.settings.get("build")
    if build is None or "dockerfile_inline" in build or REMOTE.match(build["context"]):
        return None
    path: str = os.path.join(build["context"], build.get("dockerfile", "Dockerfile"))
    return os.path.normpath(path)


def _exposed_by_dockerfile(service: StackService, read: Read) -> list[str]:
    build, path = service.settings["build"], dockerfile_of(service)
    try:
        text = (path and read(path)) or b""
    except PermissionError:
        text = b""
    stages: dict[str, list[str]] = {}
    exposed: list[str] = []
    source = build.get("dockerfile_inline") or text.decode("utf-8-sig", "replace")
    for instruction, rest in _INSTRUCTION.findall(source):
        words = [word.lower() for word in rest.split() if not word.startswith("--")]
        if instruction.upper() == "EXPOSE":
            exposed += words[: MAX_PORTS - len(exposed)]
        elif words:
            exposed = list(stages.get(words[0], ()))
            stages |= {words[2]: exposed} if len(words) == 3 else {}
    return stages.get(build.get("target", "").lower(), exposed)
