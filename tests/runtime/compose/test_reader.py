"""Tests of the Compose reader that need no oracle: limits, refusals, warnings and secrecy."""

from dataclasses import replace
from pathlib import Path
from random import Random

import pytest
from tests.runtime.compose.generated_projects import VARIABLES, ProjectGenerator
from tests.runtime.compose.test_against_compose import INVALID, service
from tests.support.compose_oracle import write_files

from planc_formats.compose.loader import load_stack
from planc_formats.compose.ports import server_ports
from planc_formats.compose.service_links import service_links
from planc_formats.compose.stack import Stack
from planc_runtime.engine.compose.compose_lowering import dns_names, lower_service
from planc_runtime.interfaces.container import Container
from planc_runtime.plan.declarations.entities import Service


def read(folder: Path, files: dict[str, str], **options: object) -> Stack:
    write_files(folder, files)
    options.setdefault("environment", {})
    return load_stack(str(folder), ["compose.yaml"], **options)  # type: ignore[arg-type]


def found(stack: Stack) -> list[tuple[str, int]]:
    return [(each.name, each.location.line if each.location else 0) for each in stack.problems]


@pytest.mark.parametrize("name", INVALID)
def test_an_error_has_a_line_and_a_fix(name: str, tmp_path: Path) -> None:
    (error,) = read(tmp_path, INVALID[name]).errors
    assert error.location is not None
    assert error.location.path.endswith("compose.yaml")
    assert error.help


_ALIASES = "x-0: &a0 [a, a]\n" + "".join(
    f"x-{i}: &a{i} [{', '.join([f'*a{i - 1}'] * 9)}]\n" for i in range(1, 30)
)
_NESTED = "x-0: &a0 [a]\n" + "".join(f"x-{i}: &a{i} [*a{i - 1}]\n" for i in range(1, 400))
BOMBS = {
    "aliases": service(top=_ALIASES),
    "nested-aliases": service(top=_NESTED),
    "cycle": service(top="x-a: &a [*a]"),
    "depth": service(top="x-a: " + "[" * 50_000 + "]" * 50_000),
    "size": service(top="#" * 3_000_000),
    "variables": service() | {".env": "A=aaaaaaaa\n" + "A=$A$A$A$A\n" * 40},
    "defaults": service("user: " + "${A:-" * 500 + "}" * 500),
    "ports": service("ports: [" + "1-19000, " * 50 + "]"),
    "includes": {
        "compose.yaml": "include: [f0.yaml]",
        **{f"f{i}.yaml": f"include: [f{i + 1}.yaml, f{i + 1}.yaml]" for i in range(25)},
        "f25.yaml": "services: {a: {image: x}}",
    },
}


@pytest.mark.parametrize("name", BOMBS)
def test_input_past_a_limit_is_refused(name: str, tmp_path: Path) -> None:
    messages = [each.message for each in read(tmp_path, BOMBS[name]).errors]
    assert any(word in messages[0] for word in ("more than", "larger than", "too long", "depth")), (
        messages
    )


def test_tabs_and_anchors_are_read_as_compose_reads_them(tmp_path: Path) -> None:
    text = "x-a: &u first\nx-b: &u no\t# comment\n---\n"
    text += "services:\n  a:\n    image:\tx\t\n    user: *u\n"
    stack = read(tmp_path, {"compose.yaml": text})
    assert found(stack) == []
    assert [stack.services["a"].settings[key] for key in ("image", "user")] == ["x", "no"]


@pytest.mark.parametrize(
    ("kind", "line", "top"),
    [
        ("privileged", "privileged: ${UNSET:-true}", ""),
        ("devices", "volumes: ['/dev/sda:/disk']", ""),
        ("engine-socket", "volumes: ['/var/run/docker.sock:/s:ro']", ""),
        ("engine-socket", "volumes: [{type: bind, source: /var/run, target: /r}]", ""),
        ("engine-socket", "volumes: ['/:/host:ro']", ""),
        ("engine-socket", "volumes: ['./link:/s']", ""),
        ("external-volumes", "volumes: ['v:/v']", "volumes: {v: {external: true}}"),
        ("external-volumes", "volumes: ['v:/v']", "volumes: {v: {external: {name: w}}}"),
        (
            "external-volumes",
            "volumes: ['v:/v']",
            "volumes: {v: {driver_opts: {o: bind, device: d}}}",
        ),
    ],
)
def test_host_access_needs_permission(kind: str, line: str, top: str, tmp_path: Path) -> None:
    (tmp_path / "link").symlink_to(tmp_path / "engine/api")
    environment = {"DOCKER_HOST": f"unix://{tmp_path}/engine/api"}
    refused = read(tmp_path, service(line, top=top), environment=environment)
    assert found(refused) == [("compose-refused", 5)]
    assert f"[{kind}]" in refused.errors[0].help
    assert not read(tmp_path, {}, environment=environment, allowed=[kind]).errors


@pytest.mark.parametrize(
    ("line", "top"),
    [
        *((f"{key}: host", "") for key in ("network_mode", "pid", "ipc", "uts", "cgroup")),
        ("userns_mode: host", ""),
        ("devices: ['/dev/fuse:/dev/fuse']", ""),
        ("use_api_socket: true", ""),
        ("volumes: ['v:/v']", "volumes: {v: {driver: nfs}}"),
    ],
)
def test_host_access_that_is_never_applied_is_a_warning(
    line: str, top: str, tmp_path: Path
) -> None:
    stack = read(tmp_path, service(line, top=top))
    assert found(stack) == [("compose-not-applied", 5)]
    assert not stack.errors
    lowered = lower_service(Service("s", ""), stack, stack.services["a"]).container
    assert lowered is not None
    assert replace(lowered, mounts=()) == Container(image="x")
    assert all(each.kind == "volume" and not each.external for each in lowered.mounts)


def test_services_in_one_network_have_no_link(tmp_path: Path) -> None:
    text = """
services:
  app: {image: x, network_mode: "service:sidecar", depends_on: [db]}
  sidecar: {image: x, network_mode: "service:vpn"}
  vpn: {image: x}
  db: {image: x}
"""
    stack = read(tmp_path, {"compose.yaml": text})
    assert not stack.problems
    assert list(map(stack.network_owner, stack.services)) == ["vpn", "vpn", "vpn", "db"]
    assert service_links(stack) == {"app": ["db"], "sidecar": [], "vpn": [], "db": []}


def test_each_key_that_is_not_applied_gets_a_warning_with_its_line(tmp_path: Path) -> None:
    lines = (
        "logging: {driver: none}", "deploy: {placement: {}}", "networks: {n: {ipv4_address: a}}",
        "command: a && b", "future_key: 1", "x-own: 1", "cap_add: [NET_ADMIN]",
    )  # fmt: skip
    files = service(*lines, top="networks: {n: }")
    files["compose.yaml"] += "  b: {image: x}\n"
    stack = read(tmp_path, files)
    assert not stack.errors
    assert sorted(line for _, line in found(stack)) == [5, 6, 7, 7, 8, 9]
    assert "`a` and `b` can reach each other" in stack.problems[-1].message


def test_messages_quote_no_value_of_a_variable(tmp_path: Path) -> None:
    keys = ("ports: [$S]", "shm_size: $S", "restart: $S", "env_file: $S", "volumes: ['$S:/v']",
            "secrets: [$S]", "extends: $S", "extends: {file: $S, service: a}", "networks: [$S]",
            "depends_on: [$S]", "links: [$S]", "extra_hosts: [$S]", "env_file: bad")  # fmt: skip
    for key in keys:
        stack = read(tmp_path, service(key) | {".env": "S=hunter2", "bad": "hunter2 x\n"})
        assert stack.errors, key
        assert "hunter2" not in repr(stack.problems), key


def test_the_compiler_accepts_variables_that_are_set_later(tmp_path: Path) -> None:
    lines = ("ports: ['${PORT}', '${HOST_PORT}:80']", "user: ${U:?}", "volumes: ['${D}:/d']")
    files = {"compose.yaml": service(*lines)["compose.yaml"].replace("image: x", "image: $IMAGE")}
    stack = read(tmp_path, files, environment=None)
    assert (stack.problems, stack.port_names) == ([], {"a": {"http": 80}})
    assert found(read(tmp_path, {})) == [("compose-variable", 6)]


def test_ports_are_named_and_those_of_servers_are_awaited(tmp_path: Path) -> None:
    text = """
services:
  web: {image: x, ports: ['1:8080', '2:80', {target: 9, name: admin-ui}, 53/udp], expose: [7]}
  db: {image: 'docker.io/library/postgres:15', command: -c fsync=on}
  moved: {image: redis, command: redis-server --port 7000}
  client: {image: postgres, command: psql}
  api: {build: {context: ., target: slim}}
  worker: {image: x, expose: [80], command: work}
  own: {image: y, expose: [81], command: work}
"""
    dockerfile = "FROM a AS base\nEXPOSE 8000\nFROM base AS slim\nFROM b\nEXPOSE 1\n"
    stack = read(tmp_path, {"compose.yaml": text, "Dockerfile": dockerfile})
    assert stack.port_names["web"] == {"http": 8080, "p80": 80, "admin_ui": 9, "p7": 7}
    assert (stack.port_names["db"], stack.port_names["api"]) == ({"sql": 5432}, {"http": 8000})
    assert {name: server_ports(stack, each) for name, each in stack.services.items()} == {
        "web": ((8080, 80, 9, 7), True),
        "db": ((5432,), True),
        "moved": ((7000, 6379), False),
        "client": ((), False),
        "api": ((8000,), False),
        "worker": ((), False),
        "own": ((81,), False),
    }


@pytest.mark.parametrize(
    "seed", [pytest.param(e, marks=[pytest.mark.nightly] * (e >= 8)) for e in range(100)]
)
def test_a_damaged_project_is_rejected_or_can_be_lowered(seed: int, tmp_path: Path) -> None:
    random, files = Random(seed), ProjectGenerator(seed).files()
    words = ("null", "[]", "{}", "[[a]]", "{a: {b: c}}", "1", "true", "''", "[null]", "{a: }", "$X")
    for _ in range(6):
        lines = files["compose.yaml"].split("\n")
        index = random.randrange(len(lines))
        head, *values = lines[index].split(": ")
        kept = values[: random.randrange(len(values))] if values else []
        closing = "".join(kept).count("{") - "".join(kept).count("}")
        lines[index] = ": ".join((head, *kept, random.choice(words))) + "}" * closing
        environment = random.choice((None, VARIABLES))
        stack = read(tmp_path, files | {"compose.yaml": "\n".join(lines)}, environment=environment)
        assert all(each.help for each in stack.problems)
        for source in stack.services.values() if environment and not stack.errors else ():
            assert lower_service(Service("s", ""), stack, source).container
            assert source.name in dns_names(stack, source)
