"""The routes in Traefik's labels replace a proxy that needs the engine's socket."""

from pathlib import Path

import pytest
from tests.runtime.compose.test_reader import found, read

from planc_formats.compose.loader import Selection
from planc_formats.compose.stack import Route

STACK = """\
services:
  proxy:
    image: traefik:v3
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro"]
  api:
    image: api
    depends_on: [proxy]
    labels:
      - traefik.http.routers.api.rule=Host(`${DOMAIN:-localhost}`) && PathPrefix(`/api/v1`)
      - traefik.http.routers.api.middlewares=auth@file,strip
      - traefik.http.middlewares.strip.stripPrefix.prefixes=/api
      - traefik.http.services.api.loadbalancer.server.port=1
  web: {image: web, expose: [9000, 3000], labels: {traefik.enable: true}}
  off: {image: web, labels: {traefik.enable: false, traefik.http.routers.x.rule: Path(`/`)}}
"""
OVERRIDE = "services: {api: {labels: {traefik.http.services.api.loadbalancer.server.port: 8000}}}"
FILES = {"compose.yaml": STACK, "compose.override.yaml": OVERRIDE}


def test_the_proxy_is_left_out_and_its_routes_are_known(tmp_path: Path) -> None:
    stack = read(tmp_path, FILES)
    assert (list(stack.services), stack.proxies) == (["api", "web", "off"], ["proxy"])
    assert found(stack) == [("compose-not-applied", 4)]
    assert stack.routes == [
        Route("api", 8000, "localhost", "/api/v1", "/v1"),
        Route("web", 3000, None, "/", "/"),
    ]
    explicit = read(tmp_path, {}, selection=Selection(without=["proxy"]))
    assert (explicit.problems, explicit.routes) == ([], stack.routes)


def test_a_proxy_that_starts_needs_permission(tmp_path: Path) -> None:
    assert "proxy" in read(tmp_path, FILES, allowed=["engine-socket"]).services
    at_run_time = read(tmp_path, {}, selection=Selection(only=["proxy", "api"]))
    assert found(at_run_time) == [("compose-refused", 4)]


@pytest.mark.parametrize(
    ("rule", "expected"),
    [
        ("Host(`a`, `b`)", [("a", "/"), ("b", "/")]),
        ("Host(`a`) && (Path(`/x`) || PathPrefix(`/y`))", [("a", "/x"), ("a", "/y")]),
        ("Host(`a`) && Path(`/x`) || Host(`b`)", [("a", "/x"), ("b", "/")]),
        ("Host(`a`) && !PathPrefix(`/x`) && !(Path(`/y`) || Path(`/z`))", [("a", "/")]),
        ("HostRegexp(`(a|b)`) && Method(`GET`) && Path(`/x`)", [(None, "/x")]),
        ("Host(`{a}`) && Path(`/{id:.+}`)", [(None, "/")]),
        ("))((" * 999, [(None, "/")]),
    ],
    ids=range(7),
)
def test_a_rule_is_expanded(rule: str, expected: list[object], tmp_path: Path) -> None:
    text = f"services: {{a: {{image: x, labels: {{traefik.http.routers.a.rule: '{rule}'}}}}}}"
    routes = read(tmp_path, {"compose.yaml": text}).routes
    assert [(each.host, each.public_path) for each in routes] == expected
