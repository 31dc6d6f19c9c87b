"""What `planc init` reads from the files of a repository."""

import json
import os

import pytest

from planc.init.service.declared_commands import (
    Declared,
    declared,
    declared_below,
    looks_like_service,
)

DJANGO = {"manage.py": "from django.core.management import execute_from_command_line"}
MIGRATE = "python3 manage.py migrate"
GO = {"go.mod": "module shop", "main.go": "package main\nfunc main() { http.ListenAndServe() }"}
GO_BUILD = "go build -o .planc/bin/web"
PYTHON = {"app.py": "app = Flask(__name__)", "requirements.txt": "Gunicorn==23\ncelery[redis]\n"}
JAR = "java -jar $(ls -t {}/*.jar | grep -v plain.jar | head -1)"
COMPOSE = """\
services:
  db: {image: postgres}
  jobs: {build: ., command: [celery, worker, "--broker=${BROKER}"]}
  migrate: {build: ., command: python app.py tables}
  api:
    build: {context: .}
    working_dir: /code
    ports: ["80:8000"]
    command: >
      sh -c "python /code/app.py check && gunicorn -b :$$PORT app:app"
"""


def package(start, *dependencies, **scripts):
    sections = {"scripts": {"start": start, **scripts}, "dependencies": dict.fromkeys(dependencies)}
    return {"package.json": json.dumps(sections)}


@pytest.fixture
def repository(tmp_path):
    def write(files):
        for name, content in files.items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_bytes(content.encode() if isinstance(content, str) else content)
        return tmp_path

    return write


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize("end", ["\n", "\r\n"])
def test_a_procfile_however_it_was_saved(repository, encoding, end):
    lines = [
        "jobs: celery worker ",
        "# web: old",
        "",
        "release:python app.py",
        "web : gunicorn app",
    ]
    root = repository({**PYTHON, "Procfile": end.join(lines).encode(encoding)})
    commands = {"web": "gunicorn app", "jobs": "celery worker"}
    assert declared(root) == Declared("Procfile", commands, setups=["python app.py"])
    assert list(declared(root).commands) == ["web", "jobs"]


@pytest.mark.parametrize(
    ("files", "source", "command", "builds", "setups"),
    [
        ({"Procfile": "web: app\nconsole: sh\npostdeploy: seed"}, "Procfile", "app", [], ["seed"]),
        ({"Procfile": "api: shop --serve"}, "Procfile", "shop --serve", [], []),
        (
            {**DJANGO, **PYTHON, "Procfile": "web: gunicorn x"},
            "Procfile", "gunicorn x", [], [MIGRATE],
        ),
        (
            {**DJANGO, **PYTHON, "Procfile": "web: gunicorn x\nrelease: ./manage.py migrate"},
            "Procfile", "gunicorn x", [], ["./manage.py migrate"],
        ),
        (
            {**package("x", "koa", build="tsc"), "Procfile": "web: node dist/main.js"},
            "Procfile", "node dist/main.js", ["npm install --no-package-lock", "npm run build"], [],
        ),
        (
            {**package("x", "express", migrate="", **{"migrate:deploy": "", "migrate:undo": ""}),
             "yarn.lock": ""},
            "package.json", "yarn start", ["yarn install --frozen-lockfile"],
            ["yarn run migrate:deploy"],
        ),
        ({**package("x", "koa"), "node_modules/koa/x": ""}, "package.json", "npm start", [], []),
        (package("node server.js"), "package.json", "npm start", [], []),
        (
            {**DJANGO, **package("gulp watch", "gulp", build="gulp")},
            "manage.py", "python3 manage.py runserver --noreload", [], [MIGRATE],
        ),
        (
            {**PYTHON, "alembic.ini": "", "Dockerfile": "FROM python\nCMD python app.py"},
            "Dockerfile", "python app.py", [], ["alembic upgrade head"],
        ),
        ({**GO, "Procfile": "web: bin/shop"}, "go.mod", ".planc/bin/web", [f"{GO_BUILD} ."], []),
        (
            {"go.mod": "", "Dockerfile": 'FROM scratch\nCMD ["/shop"]',
             **{f"{e}/main.go": GO["main.go"] for e in ("cmd/api", "cmd/seed", "examples/web")}},
            "go.mod", ".planc/bin/web", [f"{GO_BUILD} ./cmd/api"], [],
        ),
        (
            {"Cargo.toml": '[package]\nname = "a"\n[[bin]]\nname = "seed"', "src/main.rs": ""},
            "Cargo.toml", "target/debug/a", ["cargo build --bin a --target-dir target"], [],
        ),
        (
            {"pom.xml": "spring-boot", "src/A.java": "", "Procfile": "web: java -jar target/*.jar"},
            "pom.xml", JAR.format("target"), ["mvn --batch-mode -DskipTests package"], [],
        ),
        (
            {"build.gradle.kts": 'id("org.springframework.boot")', "src/A.kt": ""},
            "build.gradle.kts", JAR.format("build/libs"), ["gradle --no-daemon bootJar"], [],
        ),
    ],
)  # fmt: skip
def test_the_most_trusted_source_wins(repository, files, source, command, builds, setups):
    assert declared(repository(files)) == Declared(source, {"web": command}, builds, setups)


def test_compose_gives_workers_and_jobs_but_no_value_of_its_env_file(repository):
    root = repository({**PYTHON, "compose.yaml": COMPOSE, ".env": "BROKER=redis://real"})
    commands = {
        "web": "python ./app.py check && gunicorn -b :$PORT app:app",
        "jobs": 'celery worker "--broker=${BROKER}"',
    }
    assert declared(root) == Declared("compose.yaml", commands, setups=["python app.py tables"])


@pytest.mark.parametrize(
    ("lines", "command"),
    [
        ('ENTRYPOINT ["python"]\ncmd ["app.py", "a b"]', "python app.py 'a b'"),
        ('CMD ["gunicorn", \\\n# why\n\n  "app:app"]', "gunicorn app:app"),
        ("ENV HOME=/srv P=81\nWORKDIR $HOME\nCMD python /srv/app.py $P", "python ./app.py 81"),
        ('ENTRYPOINT ["/sbin/tini", "--"]\nCMD ["/opt/venv/bin/gunicorn", "a"]', "gunicorn a"),
        ('ENTRYPOINT ["./wait.sh"]\nCMD ["gunicorn", "a"]', "gunicorn a"),
        ("CMD python app.py\nFROM base\nRUN <<END\nfrom a import b\nEND", "python app.py"),
        ("CMD python app.py\nFROM nginx", None),
        ('ENTRYPOINT ["./wait.sh"]', None),
        ('CMD ["nginx", "-g", "daemon off;"]', None),
        ('CMD ["java", "-jar", "app.jar"]', None),
        ("CMD python 'app.py", None),
    ],
)
def test_a_dockerfile_counts_if_its_program_exists_outside_the_image(repository, lines, command):
    files = {"Dockerfile": f"FROM python AS base\n{lines}\n", "wait.sh": 'exec "$@"'}
    found = declared(repository(PYTHON | files))
    assert (found and found.commands["web"]) == command


@pytest.mark.skipif(os.name == "nt", reason="every file is executable there")
def test_a_script_that_only_the_image_makes_executable(repository):
    root = repository({"Dockerfile": "FROM a\nCMD ./boot.sh", "boot.sh": "#!/usr/bin/env bash"})
    assert declared(root).commands == {"web": "bash ./boot.sh"}


@pytest.mark.parametrize("start", ["react-scripts start", "concurrently a b"])
def test_a_front_end_or_a_tool_does_not_hide_the_services_below(repository, start):
    files = {f"{e}/{name}": text for e in (*"abcd", ".old", "docs") for name, text in GO.items()}
    root = repository(files | package(start))
    assert declared(root) is None
    assert list(dict(declared_below(root))) == ["a", "b", "c", "d"]


def test_source_code_shows_a_service_without_a_command(repository):
    assert not looks_like_service(repository({"tests/app.py": PYTHON["app.py"], "lib.py": ""}))
    assert looks_like_service(root := repository(PYTHON))
    assert declared(root) is None


@pytest.mark.parametrize(
    "content",
    [
        b"",
        bytes(range(256)),
        b"[" * 100_000,
        b'{"scripts": {"start": 1}, "dependencies": []}',
        b"bin = [1]\npackage = 2",
        b"web: python \x1b[2K",
        b"web: " + b"a" * 10_000,
        b"FROM\nENV\nWORKDIR\nCMD [1]\nENTRYPOINT\n\\\n",
        b"{services: {web: {build: ., command: {a: 1}}, b: 1}}",
    ],
    ids=range(9),
)
def test_broken_files_declare_nothing(repository, content):
    names = "Procfile package.json compose.yaml Dockerfile manage.py go.mod Cargo.toml pom.xml/x"
    assert declared(repository(dict.fromkeys(names.split(), content))) is None


@pytest.mark.parametrize(
    "build",
    [
        '"prebuild": "prisma migrate deploy", "build": "tsc"',
        '"build": "npm run db && vite build", "db": "yarn tables", "tables": "prisma db push"',
    ],
)
def test_a_build_that_migrates_is_a_setup(tmp_path, build):
    scripts = f'{{"start": "node a.js", {build}}}'
    (tmp_path / "package.json").write_text(f'{{"scripts": {scripts}}}')

    found = declared(tmp_path)
    assert (found.builds, found.setups) == ([], ["npm run build"])
