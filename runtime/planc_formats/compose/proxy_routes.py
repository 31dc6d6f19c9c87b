"""Reader of the routes that Traefik would discover from the labels of a stack's services.

Traefik asks the container engine for labels and addresses. planc withholds the engine's socket, and
the engine does not know the test network, so requests go to the labelled services directly.
"""

import re
from collections.abc import Iterator, Mapping

from planc_formats.compose.ports import image_name
from planc_formats.compose.stack import Route, Stack, StackService

MAX_ROUTES = 32
"""The number of routes of one service that are read."""
_MAX_RULE_LENGTH = 2048
_ROUTER = re.compile(r"traefik\.http\.routers\.([^.]+)\.rule")
_SERVER = re.compile(r"traefik\.http\.services\.([^.]+)\.loadbalancer\.server\.port")
_TOKEN = re.compile(r"""(\w+)\(((?:`[^`]*`|"[^"]*"|[\s,])*)\)|\|\||[!()]""")
_ARGUMENT = re.compile(r"""[`"]([^`"]*)[`"]""")
_HOST = re.compile(r"[\w-]+(\.[\w-]+)*", re.ASCII)
_PATH = re.compile(r"/[\w./~%@:+-]*", re.ASCII)

Match = dict[str, str]
"""One way to satisfy a rule: the argument of each matcher, such as `host` and `pathprefix`."""


def is_traefik(service: StackService) -> bool:
    return image_name(service) == "traefik"


def labelled_routes(stack: Stack) -> list[Route]:
    """Return the HTTP routes to the services that start, in the order of the files."""
    labels = {name: _labels(each) for name, each in stack.services.items()}
    # A router may use the middlewares that the labels of any service define.
    shared = {key: value for own in labels.values() for key, value in own.items()}
    found: list[Route] = []
    for name, own in labels.items():
        if not is_traefik(stack.services[name]) and own.get("traefik.enable", "") != "false":
            ports = stack.port_names[name].values()
            routes = dict.fromkeys(_routes(name, own, shared, min(ports, default=None)))
            found += list(routes)[:MAX_ROUTES]
    return found


def _labels(service: StackService) -> dict[str, str]:
    """Return Traefik's labels, whose names ignore case."""
    node = service.node.get("labels")
    entries = node.value.items() if node and isinstance(node.value, dict) else ()
    return {
        key.lower(): str(item.value).lower() if isinstance(item.value, bool) else str(item.value)
        for key, item in entries
        if key.lower().startswith("traefik.") and item.value is not None
    }


def _routes(
    service: str, labels: Mapping[str, str], shared: Mapping[str, str], lowest_port: int | None
) -> Iterator[Route]:
    servers = [found[1] for found in map(_SERVER.fullmatch, labels) if found]
    routers = [found[1] for found in map(_ROUTER.fullmatch, labels) if found]
    # Without a rule, Traefik gives the service a default router.
    for router in routers[:MAX_ROUTES] or [""] * bool(servers or "traefik.enable" in labels):
        key = f"traefik.http.routers.{router}"
        target, _, provider = labels.get(f"{key}.service", "").lower().partition("@")
        if provider not in ("", "docker") or (target and target not in servers):
            continue
        server = f"traefik.http.services.{target or next(iter(servers), '')}.loadbalancer.server"
        written = labels.get(f"{server}.port", "")
        is_port = re.fullmatch("[0-9]{1,5}", written) and 0 < int(written) < 65536
        middlewares = labels.get(f"{key}.middlewares", "").lower().split(",")
        for match in _matches(labels.get(f"{key}.rule", "")):
            host, path = match.get("host", ""), match.get("path") or match.get("pathprefix", "/")
            path = path if _PATH.fullmatch(path) else "/"
            yield Route(
                service,
                int(written) if is_port else lowest_port,
                host if _HOST.fullmatch(host) else None,
                path,
                _forwarded(path, middlewares, shared),
                is_prefix="path" not in match,
                tls=labels.get(f"{server}.scheme") == "https",
            )


def _matches(rule: str) -> list[Match]:
    """Expand a rule into its alternatives. Negated parts and other matchers restrict nothing."""
    # Each open parenthesis has its finished alternatives, the current ones, and whether it is
    # negated.
    levels: list[tuple[list[Match], list[Match], bool]] = []
    finished: list[Match] = []
    current: list[Match] = [{}]
    negated = False
    for token in _TOKEN.finditer(rule[:_MAX_RULE_LENGTH]):
        operand: list[Match] = []
        if token[0] == "(":
            levels.append((finished, current, negated))
            finished, current = [], [{}]
        elif token[0] == ")" and levels:
            operand = finished + current
            finished, current, negated = levels.pop()
        elif token[0] == "||":
            finished, current = finished + current, [{}]
        elif token[1]:
            operand = [{token[1].lower(): each} for each in _ARGUMENT.findall(token[2])]
        if operand and not negated:
            current = [left | right for left in current for right in operand][:MAX_ROUTES]
        negated = token[0] == "!"
    return (finished + current)[:MAX_ROUTES]


def _forwarded(path: str, middlewares: list[str], labels: Mapping[str, str]) -> str:
    """Return the path that the service receives after `stripprefix` and `addprefix`."""
    for name in middlewares:
        key = f"traefik.http.middlewares.{name.strip().removesuffix('@docker')}"
        prefixes = map(str.strip, labels.get(f"{key}.stripprefix.prefixes", "").split(","))
        prefix = next((each for each in prefixes if each and path.startswith(each)), "")
        path = "/" + path.removeprefix(prefix).lstrip("/")
        path = labels.get(f"{key}.addprefix.prefix", "").rstrip("/") + path
    return path if _PATH.fullmatch(path) else "/"
