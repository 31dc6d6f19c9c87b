"""Tests of the variables by which `planc init --with` connects a service to bundled servers."""

# ruff: noqa: E501  (Each case is one row of a table.)

from collections.abc import Callable
from pathlib import Path

import pytest

from planc.errors import UsageError
from planc.init.service import wiring
from planc.init.service.wiring import Wiring, suggested, wire

Wire = Callable[..., Wiring]
PG = "postgres.test:5432"
SECRET = "cafe" * 16


def write(root: Path, files: dict[str, str]) -> Path:
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_bytes(text.encode())
    return root


@pytest.fixture
def wired(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Wire:
    monkeypatch.setattr(wiring, "on_path", lambda name, path: Path(name))
    return lambda files, *names: wire(write(tmp_path, files), names)


def lines(found: Wiring) -> str:
    return " ".join(f"{name}={value}" for name, value in found.variables.items())


@pytest.mark.parametrize(
    ("name", "written", "expected"),
    [
        ("postgres", "postgresql+asyncpg://u:p@db/shop?ssl=require", f"postgresql+asyncpg://u:planc@{PG}/shop"),
        ("pg", "postgis://u:p@ss@h:6543/shop?sslmode=require", f"postgis://u:planc@{PG}/shop?sslmode=disable"),
        ("postgres", "postgres://<user>:<pw>@<host>:<port>/<db>", f"postgres://postgres:planc@{PG}/app"),
        ("postgres", "jdbc:postgresql://h/shop?currentSchema=a", f"jdbc:postgresql://{PG}/shop?currentSchema=a"),
        ("postgres", "host=h user=u dbname=shop TimeZone=UTC", "host=postgres.test port=5432 user=u password=planc dbname=shop TimeZone=UTC"),
        ("postgres", "sqlite+aiosqlite:///dev.db", f"postgresql+asyncpg://postgres:planc@{PG}/app"),
        ("postgres", "", f"postgresql://postgres:planc@{PG}/app"),
        ("postgres", "your_database_url", f"postgresql://postgres:planc@{PG}/app"),
        ("mysql", "mysql2://u:p@h/shop?pool=5", "mysql2://u:planc@mysql.test:3306/shop?pool=5"),
        ("mysql", "u:p@tcp(h:1)/shop?parseTime=true&tls=true", "u:planc@tcp(mysql.test:3306)/shop?parseTime=true"),
        ("mongo", "mongodb+srv://u:p@a.b.net/shop?replicaSet=r&w=1", "mongodb://mongodb.test:27017/shop?w=1"),
        ("mongo", "mongodb://localhost/", "mongodb://mongodb.test:27017/"),
        ("redis", "rediss://:p@h:6380/1", "redis://redis.test:6379/1"),
        ("rabbitmq", "amqps://u:p@h/vhost", "amqp://guest:guest@rabbitmq.test:5672"),
        ("nats", "nats://h:4222", "nats://nats.test:4222"),
    ],
)  # fmt: skip
def test_a_connection_string_keeps_its_form(wired: Wire, name: str, written: str, expected: str):
    found = wired({".env.example": f'\ufeffexport DATABASE_URL="{written}"\r\n'}, name)
    assert found.variables == {"DATABASE_URL": expected}
    assert found.env_files == [".env.example"]


def test_separate_variables_agree_with_the_server(wired: Wire):
    example = (
        "DB_CLIENT=sqlite3\nDB_HOST=\n# DB_PORT=5433\nDB_USER=shop\nDB_PASS=\nDB_NAME=<name>\n"
        "DB_SSL=True\nDB_TABLE_NAME=t\nINFLUX_DB_HOST=i\nPGADMIN_PORT=1\nPORT=3000\n"
        "REDIS_HOST=r\nREDIS_PASSWORD=x\nREDIS_DB=2\nCELERY_BROKER_URL=\n"
    )
    found = wired({"env.sample": example}, "postgres", "redis")
    assert lines(found) == (
        "DB_CLIENT=pg DB_HOST=postgres.test DB_USER=shop DB_PASS=planc DB_NAME=app DB_SSL=False "
        "DB_PORT=5432 REDIS_HOST=redis.test REDIS_PASSWORD= "
        "CELERY_BROKER_URL=redis://redis.test:6379/0"
    )
    assert [each.parameters for each in found.databases] == [
        {"database": "app", "user": "shop"},
        {},
    ]
    assert found.port == 3000


@pytest.mark.parametrize("example", [{}, {".env.example": "PGHOST=localhost\n"}])
def test_the_developers_database_is_overridden_and_never_copied(wired: Wire, example):
    files = {
        ".env": "REPORTS=postgres://real1:real2@real3/real4?application_name=real5\nDB_NAME=real6",
        "compose.yaml": "services: {db: {image: postgres, environment: ['POSTGRES_DB=${DB_NAME}']}}",
    }
    found = wired(files | example, "postgres")
    assert found.variables["REPORTS"] == f"postgres://postgres:planc@{PG}/app"
    assert found.variables["DB_NAME"] == "app"
    assert "real" not in repr(found)
    assert found.env_files == list(example or [".env"])


SPRING = "src/main/resources/application"


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ({"prisma/schema.prisma": 'provider = "postgresql"\nurl = env("STORE")'}, "STORE=postgresql://"),
        ({"app.py": 'os.environ["POSTGRES_SERVER"]'}, "POSTGRES_SERVER=postgres.test"),
        ({"app.py": "import pydantic\nclass S(BaseSettings):\n    db_uri: str\n"}, "DB_URI=postgresql://"),
        ({"app.js": "const { PGHOST } = process.env"}, "PGHOST=postgres.test"),
        ({"app.ts": "process.env.STORE ?? 'postgres://u@db/shop'"}, f"STORE=postgres://u:planc@{PG}/shop"),
        ({"go.mod": "", "main.go": 'os.Getenv("DB_DSN")'}, f"DB_DSN=postgresql://postgres:planc@{PG}/app?sslmode=disable"),
        ({"src/main.rs": 'env::var("PG_URL")'}, "PG_URL=postgresql://"),
        ({"compose.yaml": "services: {a: {build: ., environment: {SQL_HOST: db}}}"}, "SQL_HOST=postgres.test"),
        ({f"{SPRING}.yml": "spring: {datasource: {url: '${DB_URL:jdbc:postgresql://h/shop}'}}"}, f"DB_URL=jdbc:postgresql://{PG}/shop"),
        ({f"{SPRING}.properties": "spring.datasource.url=jdbc:h2:mem:a"}, f"SPRING_DATASOURCE_URL=jdbc:postgresql://{PG}/app SPRING_DATASOURCE_USERNAME=postgres"),
        ({f"{SPRING}-postgres.properties": "spring.datasource.url=${PG_URL}"}, f"PG_URL=jdbc:postgresql://{PG}/app SPRING_PROFILES_ACTIVE=postgres"),
    ],
)  # fmt: skip
def test_other_sources_name_the_variable(wired: Wire, files: dict[str, str], expected: str):
    found = wired(files, "postgres")
    assert lines(found).startswith(expected)
    assert not any("no setting" in each for each in found.notes)


def test_a_url_is_introduced_only_if_the_code_reads_no_configured_login(wired: Wire):
    files = {".env.example": "DATABASE=shop\nDATABASE_USER=u", "db.js": "process.env.DATABASE_URL;"}
    assert wired(files, "postgres").notes == ["to reach PostgreSQL, the plan sets DATABASE_URL"]

    files["db.js"] += "process.env.DATABASE; process.env.DATABASE_USER"
    assert lines(wired(files, "postgres")) == "DATABASE=app DATABASE_USER=u"


def test_a_second_way_to_connect_stays_unset(wired: Wire):
    files = {".env.example": "DB_HOST=a", "db.js": "process.env.DATABASE_URL; process.env.DB_PORT"}
    assert lines(wired(files, "postgres")) == "DB_HOST=postgres.test DB_PORT=5432"


@pytest.mark.parametrize(
    ("files", "host"),
    [
        ({"settings.py": "D = {'ENGINE': 'mysql', 'NAME': 'shop', 'USER': 'u', 'PASSWORD': 'p', 'HOST': 'db'}"}, "db"),
        ({"main.go": 'sql.Open("mysql", "u:p@tcp(127.0.0.1:3306)/shop")'}, "mysql.test"),
        ({"compose.yml": "services: {db: {image: 'mysql:8', environment: [MYSQL_USER=u, MYSQL_PASSWORD=p, MYSQL_DATABASE=shop]}}"}, "mysql.test"),
    ],
)  # fmt: skip
def test_the_server_gets_a_login_that_is_built_in(wired: Wire, files: dict[str, str], host: str):
    found = wired(files, "mysql")
    [database] = found.databases
    assert database.parameters == {"database": "shop", "user": "u", "password": "p"}
    assert database.host == host
    assert "the plan sets DATABASE_URL" in found.notes[0]


def test_open_values_of_the_example_are_completed(wired: Wire):
    files = {
        ".env.example": "SECRET_KEY=\nJWT_SECRET=<yours>\nSTRIPE_SECRET_KEY=\nSENTRY_DSN=your-dsn\n"
        "WORKERS=\nTOKEN_TTL=\nNODE_ENV=production\nPORT=\n",
        "app.js": "process.env.WORKERS ?? 4;\nprocess.env.SESSION_SECRET",
    }
    found = wired(files)
    assert lines(found) == (
        f"SECRET_KEY={SECRET} JWT_SECRET={SECRET} SENTRY_DSN= WORKERS=4 NODE_ENV=development "
        f"PORT=8000 SESSION_SECRET={SECRET}"
    )
    assert "no real value for TOKEN_TTL" in found.notes[1]


def test_a_malformed_example_is_written_out(wired: Wire):
    found = wired({".env.example": "A=1\nfill this in\n"})
    assert (found.env_files, found.variables) == ([], {"A": "1"})
    assert found.notes[0].startswith("line 2 of `.env.example`")


def test_a_server_that_is_not_started_is_noted(wired: Wire):
    found = wired({".env.dist": "DATABASE_URL=postgres://h/a\nREDIS_URL=redis://h"}, "redis")
    [note] = found.notes
    assert note.startswith("DATABASE_URL in .env.dist")
    assert note.endswith("add --with postgres")


def test_mariadb_replaces_a_missing_mysql(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(wiring, "on_path", lambda name, path: Path("mariadbd"))
    found = wire(tmp_path, ["mysql"])
    assert (found.databases[0].service, found.databases[0].host) == ("mariadb", "mariadb.test")
    assert found.notes[0] == "mysql is not installed, so the plan uses mariadb"


def test_an_unknown_name_is_refused(tmp_path: Path):
    with pytest.raises(UsageError) as raised:
        wire(tmp_path, ["postgers"])
    assert "`postgres`" in raised.value.help


@pytest.mark.parametrize(
    ("files", "names"),
    [
        ({".env.example": "DB_HOST=a\nDB_PORT=3306\nCACHE=redis://a"}, ["mysql", "redis"]),
        ({".env.example": "DB_CLIENT=sqlite\nDB_HOST=a\nDB_PORT=5432", "Gemfile": "gem 'pg'"}, []),
        ({".env.example": "REDIS_ENABLED=false\nREDIS_HOST=a"}, []),
        ({"compose.yaml": "services: {a: {image: postgis/postgis}, b: {image: mongo-express}}"}, ["postgres"]),
        ({"package.json": '{"dependencies": {"mongoose": "8", "ioredis": "5"}}'}, ["mongodb", "redis"]),
        ({"requirements.txt": "psycopg[binary]\nPyMySQL\n# redis"}, ["postgres"]),
        ({"compose.yaml": "services: [", "package.json": "[", ".env": "\0"}, []),
    ],
)  # fmt: skip
def test_servers_are_suggested(tmp_path: Path, files: dict[str, str], names: list[str]):
    assert suggested(write(tmp_path, files)) == names
