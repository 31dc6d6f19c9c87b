"""Differential tests: planc and `docker-compose config` read the same projects in the same way."""

from pathlib import Path

import pytest
from tests.runtime.compose.generated_projects import VARIABLES, ProjectGenerator
from tests.support.compose_oracle import REJECTED, both_readings, write_files

pytestmark = [pytest.mark.system, pytest.mark.deterministic]


def service(*lines: str, top: str = "") -> dict[str, str]:
    body = "".join(f"    {line}\n" for line in lines)
    return {"compose.yaml": f"{top}\nservices:\n  a:\n    image: x\n{body}"}


VALID = {
    "anchors": {
        "compose.yaml": """
x-env: &env {A: "1", B: "2"}
x-more: &more {B: "3", C: 123456789.5}
x-base: &base
  image: app
  depends_on: &needs {db: {condition: service_healthy}}
services:
  db: {image: postgres, container_name: the-db}
  a:
    <<: *base
    environment: {<<: [*env, *more], A: own}
    command: >
      sh -c "migrate &&
             serve"
  b:
    <<: *base
    entrypoint: /bin/bash
    command:
      - -c
      - |
        if [[ -z "$${UID}" ]]; then echo $$(( 1 + 2 )); fi
    depends_on: {<<: *needs, a: {condition: service_completed_successfully, restart: true}}
    links: ["db:database"]
    volumes_from: ["a:ro"]
"""
    },
    "documents": {"compose.yaml": "services: {a: {image: x}}\n---\nservices: {a: {user: u}}\n"},
    "name": service("user: ${COMPOSE_PROJECT_NAME}", top="name: ${UNSET:-my_shop}"),
    "bom-crlf": {
        "compose.yaml": "\ufeffservices:\r\n  a:\r\n    image: x\r\n    env_file: e\r\n",
        "e": "\ufeffA=1\r\nB='two'\r\n",
    },
    "raw": service("env_file: [{path: e, format: raw}]") | {"e": "A='$B' # c\n# d\nBOTH\n"},
    "json-default": service("""environment: ['A=${UNSET:-{"a":{"b":1}}}', 'B=${BOTH:-{}}x']"""),
    "operators": service(
        "command:",
        *(
            f"  - a${{{name}{operator}b}}"
            for name in ("BOTH", "EMPTY", "UNSET")
            for operator in (":-", "-", ":+", "+")
        ),
    ),
    "required": service("environment: ['A=${BOTH:?needed}', 'B=${EMPTY?needed}']"),
    "profiles": {
        "compose.yaml": """
services:
  a: {image: x, depends_on: {c: {condition: service_started, required: false}}}
  b: {image: x, profiles: [debug, tools]}
  c: {image: x, profiles: [other]}
""",
        ".env": "COMPOSE_PROFILES=tools\n",
    },
    "removed-service": {
        "compose.yaml": "services: {a: {image: x, environment: {A: 1, B: 2}}, b: {image: y}}",
        "compose.override.yml": "services: {a: {environment: {A: !reset null}}, b: !reset null}",
    },
    "include-long": {
        "compose.yaml": """
include:
  - path: [db/c.yaml, db/more.yaml]
    project_directory: data
    env_file: db/vars
services:
  a: {image: x, depends_on: [db]}
""",
        "db/c.yaml": "services: {db: {image: 'pg:${TAG}', volumes: ['./d:/d']}}",
        "db/more.yaml": "services: {db: {build: .}}",
        "db/vars": "TAG=15",
        "data/keep": "",
    },
    "include-overridden": {
        "compose.yaml": "include: [db/c.yaml]\nservices: {db: {user: me}}",
        "db/c.yaml": "services: {db: {image: pg}}",
    },
    "extends-chain": {
        "compose.yaml": "services: {a: {extends: {file: x/b.yaml, service: b}, cap_add: [A]}}",
        "x/b.yaml": "services: {b: {extends: {file: y/c.yaml, service: c}, cap_add: [B]}}",
        "x/y/c.yaml": "services: {c: {build: {dockerfile: D}, volumes: ['./v:/v']}}",
    },
    "commands": service(
        r"""command: a "b\"c" 'd\e' f\ g "h\ni" '' $$X `j k` $$(l m) n\to 2>&1""",
        "entrypoint: a > b",
    ),
    "build": service(
        "build: {dockerfile_inline: FROM x, additional_contexts: [m=./m, i=docker-image://y],"
        " secrets: [s], labels: [a=b], extra_hosts: ['h:1.2.3.4'], no_cache: true}",
        top="secrets: {s: {environment: BOTH}}",
    ),
    "resources": service(
        "volumes: ['old:/v', 'own:/w']", "networks: {n: {aliases: [b]}, default: }", "scale: 2",
        "mem_limit: 1.5g", "cpus: 0.5", "pids_limit: 9", "group_add: [1, mail]", "tty: 'yes'",
        top="volumes: {old: {external: true}, own: {driver_opts: {device: /d}}}\n"
        "networks: {n: {internal: true}}",
    ),
}  # fmt: skip
INVALID = {
    "misspelt": service("enviroment: {A: b}"),
    "duplicate-key": service("image: y"),
    "no-image": {"compose.yaml": "services: {a: {user: x}}"},
    "required": service("user: ${UNSET:?set it}"),
    "template": service("user: ${A B}"),
    "open-template": service("user: ${A"),
    "duration": service("stop_grace_period: 30"),
    "port": service("ports: ['80:eighty']"),
    "volume": service("volumes: ['data:/data']"),
    "network": service("networks: [back]"),
    "secret": service("secrets: [key]"),
    "dependency": service("depends_on: [b]"),
    "condition": service("depends_on: {a: {condition: healthy}}"),
    "dependency-cycle": service("depends_on: [a]"),
    "extends-cycle": service("extends: a"),
    "include-cycle": service(top="include: [compose.yaml]"),
    "env-file": service("env_file: missing.env"),
    "env-syntax": service("env_file: e") | {"e": "A B=1\n"},
    "env-quote": service("env_file: e") | {"e": 'A="1\n'},
    "quote": service("""command: echo "a"""),
    "health": service("healthcheck: {test: [curl, localhost]}"),
    "tab": {"compose.yaml": "services:\n\ta: {image: x}\n"},
}


@pytest.mark.parametrize("name", VALID)
def test_both_read_a_project_alike(name: str, tmp_path: Path) -> None:
    write_files(tmp_path, VALID[name])
    ours, theirs, errors = both_readings(tmp_path, VARIABLES)
    assert REJECTED not in (ours, theirs), errors
    assert ours == theirs


def test_named_files_replace_the_override_file(tmp_path: Path) -> None:
    files = {"compose.override.yaml": "services: {a: {user: default}}"}
    files["test/more.yaml"] = "services: {a: {volumes: ['./v:/v']}, b: {image: y, profiles: [p]}}"
    write_files(tmp_path, service() | files)
    ours, theirs, errors = both_readings(tmp_path, {}, ["compose.yaml", "test/more.yaml"], ["p"])
    assert list(ours["services"]) == ["a", "b"], errors
    assert ours == theirs


@pytest.mark.parametrize(
    ("dot_env", "variables"),
    [
        ("COMPOSE_FILE=compose.yaml", {}),
        ("COMPOSE_FILE=compose.yaml:more/b.yml", {}),
        ("COMPOSE_PATH_SEPARATOR=,\nCOMPOSE_FILE=./compose.yaml,more/b.yml", {}),
        ("U=outer\nCOMPOSE_FILE=more/b.yml:compose.yaml", {}),
        ("COMPOSE_FILE=compose.yaml", {"COMPOSE_FILE": "compose.yaml:more/b.yml"}),
    ],
)
def test_both_follow_compose_file(dot_env: str, variables: dict[str, str], tmp_path: Path) -> None:
    files = {
        ".env": dot_env,
        "compose.override.yaml": "services: {a: {user: default}}",
        "more/.env": "U=inner\nW=inner",
        "more/b.yml": "services: {b: {image: y, user: 'u$U$W', volumes: ['./v:/v']}}",
    }
    write_files(tmp_path, service() | files)
    ours, theirs, errors = both_readings(tmp_path, variables)
    assert REJECTED not in (ours, theirs), errors
    assert ours == theirs


@pytest.mark.nightly
@pytest.mark.parametrize("name", INVALID)
def test_both_reject_a_project(name: str, tmp_path: Path) -> None:
    write_files(tmp_path, INVALID[name])
    ours, theirs, errors = both_readings(tmp_path, VARIABLES)
    assert ours == theirs == REJECTED, errors


@pytest.mark.parametrize(
    "seed", [*range(4), *(pytest.param(e, marks=pytest.mark.nightly) for e in range(4, 200))]
)
def test_both_read_a_generated_project_alike(seed: int, tmp_path: Path) -> None:
    write_files(tmp_path, ProjectGenerator(seed).files())
    ours, theirs, errors = both_readings(tmp_path, VARIABLES)
    assert REJECTED not in (ours, theirs), errors
    assert ours == theirs
