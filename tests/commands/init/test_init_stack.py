"""`planc init` next to a Compose file writes a plan for that stack."""

import json
import re
import shutil
from pathlib import Path

import pytest

from planc.cli.init import compose_route
from planc.cli.main import main
from planc.cli.output.progress import NoticeDisplay
from planc.cli.place import Place
from planc.init import project_files
from planc.init.learning.stack_facts import StackFacts
from planc.init.learning.stack_observer import StackObserver
from planc.init.recording.survey.entries import Guesses
from planc.init.starting.stack_session import NotObserved, StackSessions
from planc_formats.build_context import IgnoreRules
from planc_formats.compose.loader import DEFAULT_FILES
from planc_runtime.backends.docker.images.context_archive import ContextArchive
from planc_runtime.engine.startup.own_files import OwnFiles

SUITE = Path(__file__).parents[3] / "plans/compose"
STACK = """\
services:
  web-app:
    image: web
    ports: ["9000:3000"]
    links: [search]
    environment:
      DB: jdbc:postgresql://postgres:secret@store:5432/search
      BROKERS: other:1,queue:9092
      POSTGRES_USER: postgres
  search: {image: search}
  queue: {image: queue}
  postgres: {image: unrelated}
  db:
    image: db
    networks: {default: {aliases: [store]}}
  schema: {image: schema, depends_on: [db]}
  seed-data: {image: seed, depends_on: [db]}
  worker:
    image: worker
    command: sh -c "./migrate && ./consume"
    depends_on: {schema: {condition: service_completed_successfully}}
  debug: {image: debug, profiles: [debug]}
"""
FILE = {"name": "f", "in": "formData", "required": True, "type": "file"}
SWAGGER = {
    "swagger": "2.0",
    "host": "localhost:9000",
    "basePath": "/v1/",
    "parameters": {"Id": {"name": "id", "in": "path", "type": "integer", "minimum": 7}},
    "paths": {
        "/pets/{id}": {
            "parameters": [{"$ref": "#/parameters/Id"}],
            "get": {"operationId": "get", "responses": {"404": {}}},
            "delete": {},
            "put": {"parameters": [{"name": "b", "in": "body", "schema": {"$ref": "pet.yaml"}}]},
        },
        "/login": {
            "post": {
                "parameters": [
                    {"name": "u", "in": "formData", "required": True, "type": "string"},
                    {"name": "X-Id", "in": "header", "required": True, "enum": ["{a}"]},
                    {"name": "q", "in": "query", "required": True, "default": ["a b", "c"]},
                ]
            }
        },
        "/photo": {"post": {"parameters": [FILE]}},
        "/broken": {"get": {"parameters": [3]}},
    },
}  # fmt: skip
PET = r"""
type: object
example: {"in": "a \"{b}\"\n# c", "x-y": -1.5e-7, true: null, "if": [false, {}]}
"""
FIND_DOCKER = compose_route._docker


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    # The probe of the engine is another process.
    monkeypatch.setattr(
        compose_route, "_docker", lambda root, given: (Place(), ["start an engine"])
    )


def plan(capsys: pytest.CaptureFixture[str]) -> str:
    """Run `planc init`, and return its plan with single spaces."""
    for command in (["init", "--no-start"], ["check"], ["fmt", "--check"], ["lint"]):
        assert main(command) == 0, capsys.readouterr().out
    return re.sub(" +", " ", Path("plans/stack.plan").read_text())


def files() -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in Path().rglob("*") if path.is_file()}


@pytest.mark.parametrize("name", DEFAULT_FILES)
def test_each_standard_name_is_found(name: str, capsys: pytest.CaptureFixture[str]) -> None:
    Path(name).write_bytes(b"\xef\xbb\xbfservices:\r\n  only: {image: x}\r\n")
    assert f'use "{name}"' in plan(capsys)
    assert "  planc run  " in capsys.readouterr().out


def test_the_variable_that_chose_the_files_is_named(capsys: pytest.CaptureFixture[str]) -> None:
    Path("compose.yaml").write_text("services: {a: {image: x}}")
    Path("more.yaml").write_text("services: {b: {image: x}}")
    Path(".env").write_text("COMPOSE_FILE=compose.yaml:more.yaml")
    plan(capsys)
    assert "read compose.yaml, more.yaml, as COMPOSE_FILE says" in capsys.readouterr().out


def test_services_and_dependencies_get_faults_and_jobs_do_not(
    capsys: pytest.CaptureFixture[str],
) -> None:
    Path("compose.yaml").write_text(STACK)
    text = plan(capsys)
    services = ["web_app", "search", "queue", "postgres", "db", "worker"]
    links = {("web_app", "search"), ("web_app", "db"), ("web_app", "queue"), ("worker", "db")}
    assert set(re.findall(r"ready\((\w+)\)", text)) == set(services)
    rows = re.findall(r"dependency_fails\((\w+), \[(.*)\]\)", text)
    assert {(client, server) for server, each in rows for client in each.split(", ")} == links
    assert "extend seed_data {" in text
    assert "secret" not in text


@pytest.mark.parametrize("name", ["client", "zone", "everything_works", "target", "result"])
def test_a_service_can_be_named_like_a_keyword(
    name: str, capsys: pytest.CaptureFixture[str]
) -> None:
    Path("compose.yaml").write_text(STACK.replace("web-app", name))
    Path("api.yaml").write_text("openapi: 3.1.0\npaths: {/a: {get: {}}}\n")
    assert re.search(rf"workload {name}_traffic on (stack\.)?{name} ", plan(capsys))


def test_a_swagger_file_becomes_a_client(capsys: pytest.CaptureFixture[str]) -> None:
    Path("compose.yaml").write_text(STACK)
    Path("spec.json").write_text(json.dumps(SWAGGER))
    Path("pet.yaml").write_text(PET)
    text = plan(capsys)
    assert "client web_app_client over http on port 3000" in text
    assert 'get_get() GET "/v1/pets/7"' in text
    assert 'POST "/v1/login?q=a+b&q=c" header "X-Id" "{{a}}"' in text
    assert 'body "u=example{n}"' in text
    assert r'"a \"{{b}}\"\n# c{n}"' in text
    assert "mix post_login 34%, put_pets_id 33%, get_get 33%" in text
    output = capsys.readouterr().out
    assert "left out POST /photo: it uploads a file" in output
    assert "left out GET /broken: its description is malformed" in output


def test_an_openapi_file_belongs_to_the_service_that_is_built_from_its_folder(
    capsys: pytest.CaptureFixture[str],
) -> None:
    shutil.copytree(SUITE, ".", ignore=shutil.ignore_patterns("*.plan"), dirs_exist_ok=True)
    text = plan(capsys)
    assert "workload gateway_traffic on gateway" in text
    assert 'place_order(other n) POST "/orders" json { item: "example{n}" }' in text
    assert "call gateway_client.get_order() on gateway has code < 500" in text


def test_the_files_of_the_project_are_kept(capsys: pytest.CaptureFixture[str]) -> None:
    Path("compose.yaml").write_text(STACK)
    for name in ("reports/sales.csv", "generated/api.py", ".gitignore", "pyproject.toml"):
        Path(name).parent.mkdir(exist_ok=True)
        Path(name).write_text("# mine\n")
    before = files()
    plan(capsys)
    assert before.items() <= files().items()
    assert "reports: planc-reports" in Path("planc.yaml").read_text()
    before = files()
    assert main(["init"]) == 2
    assert "stack.plan` already exists" in capsys.readouterr().err
    assert files() == before


def test_an_existing_configuration_is_used(capsys: pytest.CaptureFixture[str]) -> None:
    Path("compose.yaml").write_text(STACK)
    Path("planc.yaml").write_text("plans: chaos\n")
    assert main(["init"]) == 0
    assert Path("chaos/stack.plan").exists()
    assert "planc run --on docker" in capsys.readouterr().out


@pytest.mark.parametrize("broken", ["    depends_on: [nothing]", "   ports: [", "    restart: 7"])
def test_a_broken_file_is_reported_with_its_line(
    broken: str, capsys: pytest.CaptureFixture[str]
) -> None:
    Path("compose.yaml").write_text(f"services:\n  a:\n    image: x\n{broken}\n")
    assert main(["init"]) == 2
    assert re.search(r"error\[PLC\d+\].*compose.yaml:4:", capsys.readouterr().out, re.DOTALL)
    assert list(files()) == [Path("compose.yaml")]


def test_a_refused_service_is_left_out(capsys: pytest.CaptureFixture[str]) -> None:
    agent = "  agent: {image: x, privileged: true, depends_on: [db]}\n"
    Path("compose.yaml").write_text(STACK + agent)
    text = plan(capsys)
    assert text.count("agent") == text.count('use "compose.yaml" without agent') == 1
    assert "`compose: {allow: [privileged]}`" in capsys.readouterr().out


def test_the_plan_of_a_large_stack_is_short(capsys: pytest.CaptureFixture[str]) -> None:
    names = [f"s{number}x" for number in range(40)]
    services = {name: {"image": "x", "depends_on": names[:at]} for at, name in enumerate(names)}
    Path("compose.yaml").write_text(json.dumps({"services": services}))
    text = plan(capsys)
    assert len(text.splitlines()) < 120
    assert "to keep the run short" in capsys.readouterr().out


def test_a_plan_without_a_request_cannot_pass(capsys: pytest.CaptureFixture[str]) -> None:
    Path("compose.yaml").write_text("services: {db: {image: x}, worker: {image: y}}")
    text = plan(capsys)
    assert 'expect reached "a checked write' in text
    assert text.count("no_write_is_lost()") == text.count("scenario ")
    output = capsys.readouterr().out
    assert "no dependency to or from db, worker" in output
    assert "planc init --har FILE" in output


@pytest.mark.parametrize(("place", "served"), [("web", ["notes_web"]), ("doc", [])])
def test_a_description_goes_to_no_service_without_evidence(
    place: str, served: list[str], capsys: pytest.CaptureFixture[str]
) -> None:
    services = {f"notes-{e}": {"image": e, "expose": [3000]} for e in ("sync", "web")}
    Path("compose.yaml").write_text(json.dumps({"services": services}))
    Path(place).mkdir()
    Path(place, "openapi.yaml").write_text("openapi: 3.1.0\npaths: {/a: {get: {}}}\n")
    assert re.findall(r"workload \w+ on (\w+)", plan(capsys)) == served


def test_the_only_service_is_reported_if_it_is_refused(capsys: pytest.CaptureFixture[str]) -> None:
    Path("compose.yaml").write_text("services:\n  a: {image: x, privileged: true}\n")
    assert main(["init"]) == 2
    assert "refused" in capsys.readouterr().out
    assert Path("planc.yaml").exists()


def test_the_example_is_still_available() -> None:
    Path("compose.yaml").write_text(STACK)
    assert main(["init", "--example"]) == 0
    assert Path("plans/first.plan").exists()


@pytest.mark.process
def test_a_missing_engine_is_reported_with_a_fix(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(compose_route, "_docker", FIND_DOCKER)
    monkeypatch.setenv("DOCKER_HOST", f"unix://{Path.cwd()}/missing.sock")
    Path("compose.yaml").write_text(STACK)
    assert main(["init"]) == 0
    output = capsys.readouterr().out
    assert re.search("before the first run: .*install docker", output)
    assert "could not observe the stack" in output
    assert "rm plans/stack.plan && planc init\n" in output


@pytest.mark.process
def test_the_pytest_setup_of_the_project_is_ignored(capfd: pytest.CaptureFixture[str]) -> None:
    Path("conftest.py").write_text("import a_package_of_the_application\n")
    Path("pyproject.toml").write_text('[tool.pytest.ini_options]\naddopts = "--no-such-option"\n')
    assert main(["init"]) == 0
    assert main(["run", "-k", "latest"]) == 0, capfd.readouterr()


def test_one_shot_services_become_jobs(capsys: pytest.CaptureFixture[str]) -> None:
    Path("compose.yaml").write_text("""
services:
  api-migrations: {image: x}
  kafka-init: {image: x, command: "kafka-topics --bootstrap-server kafka:9092 --create"}
  tables: {image: x, command: "python api/manage.py migrate --url postgres://api@db/api"}
  buckets: {image: x, entrypoint: "sh -c 'mc mb local/files; exit 0;'"}
  loader: {image: x, entrypoint: [./seed]}
  migration-worker: {image: x}
  relay: {image: x, command: "./relay --bootstrap kafka:9092 --schema public"}
  db-init: {image: x, command: "sh -c './seed && tail -f /dev/null'"}
  mailer: {image: x, command: "sh -c './mail || exit 1'"}
  wrapped: {image: x, entrypoint: [./migrate-then.sh], command: [./consume]}
""")
    jobs = re.findall(r"extend (\w+) \{", plan(capsys))
    assert jobs == ["api_migrations", "kafka_init", "tables", "buckets", "loader"]


def test_a_compose_file_in_a_subfolder_is_mentioned(capsys: pytest.CaptureFixture[str]) -> None:
    Path("deploy").mkdir()
    Path("deploy/docker-compose.yml").write_text(STACK)
    assert main(["init"]) == 0
    assert "`planc init deploy`" in capsys.readouterr().out


@pytest.mark.parametrize(
    "store",
    [
        {"image": "postgres:17", "ports": ["9000:5433"]},
        {"image": "elasticsearch", "ports": ["9200:9200"]},
        {"image": "x", "ports": ["5672:5672", "15672:15672"]},
    ],
)
def test_no_http_goes_to_a_database(store: object, capsys: pytest.CaptureFixture[str]) -> None:
    Path("compose.yaml").write_text(json.dumps({"services": {"a": {"image": "a"}, "b": store}}))
    Path("openapi.yaml").write_text("openapi: 3.1.0\npaths: {/a: {get: {}}}\n")
    assert "over http" not in plan(capsys)


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["--har", "a.har"], "needs a container engine"),
        (["--record", "true"], "needs a container engine"),
        (["--example", "--record", "true"], "against your own service"),
        (["--no-start", "--load"], "your own running service"),
    ],
)
def test_a_recording_is_never_replaced_by_a_guess(
    arguments: list[str], message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    Path("compose.yaml").write_text(STACK)
    assert main(["init", *arguments]) == 2
    assert message in capsys.readouterr().err
    assert list(files()) == [Path("compose.yaml")]


def test_a_stack_with_its_own_code_says_how_to_get_containers(
    capsys: pytest.CaptureFixture[str],
) -> None:
    Path("compose.yaml").write_text("services: {web: {build: ., ports: ['80:80']}}\n")
    Path("Dockerfile").write_text("FROM scratch\n")
    main(["init"])
    assert "to use containers: start an engine" in capsys.readouterr().out


def observed(
    monkeypatch: pytest.MonkeyPatch, exits: dict[str, int], missing: dict[str, str]
) -> str:
    """Return the plan for a stack that cannot start while it has one of `exits`."""

    def guess(observer: StackObserver) -> Guesses:
        if exits.keys() & observer.stack.services.keys():
            raise NotObserved("it ended", exits)
        return Guesses()

    facts = StackFacts(True, links=[("web-app", "db")], missing=missing)
    monkeypatch.setattr(StackObserver, "guess", guess)
    monkeypatch.setattr(StackObserver, "learn", lambda *_, **__: facts)
    Path("compose.yaml").write_text(STACK + "  browser: {image: x}\n")
    project = project_files.stack_project(Path.cwd(), "compose.yaml")
    sessions = StackSessions(Path.cwd(), project.config, NoticeDisplay())
    project_files.observe_project(sessions, project, missing, None, print)
    return project.files[project.plan_path]


def test_only_a_tool_may_exit_without_a_gap(monkeypatch: pytest.MonkeyPatch) -> None:
    text = observed(monkeypatch, {"browser": 1, "worker": 0}, {})
    assert "without browser, worker" in text
    assert re.findall(r'expect reached "a running (\w+)', text) == ["worker"]
    with pytest.raises(NotObserved):
        observed(monkeypatch, {"db": 0}, {})


@pytest.mark.parametrize("kind", ["cut", "slow", "pause"])
def test_a_fault_that_the_engine_lacks_is_left_out(
    kind: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    text = observed(monkeypatch, {}, {kind: "no kernel module"})
    incidents = {
        "drop_replies": {"cut"},
        "drop_later_replies": {"cut", "slow"},
        "lasting_stall": {"pause"},
    }
    for name, needs in incidents.items():
        assert (name not in text) == (kind in needs)


def test_the_files_of_planc_are_no_reason_to_build_an_image() -> None:
    def digest() -> str:
        is_own = OwnFiles(Path.cwd()).includes
        outputs = [Path.cwd() / ".planc"]
        return ContextArchive(Path.cwd(), None, "", IgnoreRules(), outputs, list, is_own).digest()

    Path("compose.yaml").write_text(STACK)
    before = digest()
    assert main(["init"]) == main(["compile"]) == 0
    assert digest() == before
    Path("plans/prices.py").touch()
    assert digest() != before
