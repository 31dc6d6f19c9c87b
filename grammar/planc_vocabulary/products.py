"""Table of the databases and brokers that `planc init` can start for a service.

A row has all that planc needs to recognize a product and to connect to it: its names, images,
port, drivers and logins. For example, the row `POSTGRES` makes `--with pg` start the library
`planc/postgres`, and gives the image `postgis` the port 5432.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import cached_property


class Kind(Enum):
    SQL = auto()
    DOCUMENTS = auto()
    KEYS = auto()
    BROKER = auto()


@dataclass(frozen=True)
class BundledServer:
    name: str
    """The name of its library, of that library's service, and of its starter."""
    program: str
    synonyms: tuple[str, ...] = ()
    """Further names for `--with` and `--system`."""


@dataclass(frozen=True, slots=True)
class Credentials:
    user: str = ""
    password: str = field(default="", repr=False)
    database: str = ""


@dataclass(frozen=True)
class Account:
    """The variables from which a product's official image creates a login, such as `POSTGRES_USER`.

    Each part comes from the first of its variables that is set, or else from `default`.
    """

    user: tuple[str, ...] = ()
    password: tuple[str, ...] = ()
    database: tuple[str, ...] = ()
    default: Credentials = Credentials()
    password_option: str = ""
    """An option of the server's command that takes precedence over the variables."""


@dataclass(frozen=True, eq=False, kw_only=True)
class Product:
    title: str
    kind: Kind
    servers: tuple[BundledServer, ...]
    """One takes the place of another that is not installed. The first names the product."""
    port: int
    scheme: str
    """The scheme of its URLs."""

    # How a project mentions it.
    images: tuple[str, ...] = ()
    """The images that serve it on its port, without their namespace."""
    other_words: tuple[str, ...] = ()
    """Its `words` besides its servers' names, its scheme and its images."""
    stems: tuple[str, ...] = ()
    """What also names it inside a longer word, as `postg` does in `APPPOSTGRES_PASSWORD`."""
    packages: str = ""
    """Matches the name of a package that connects to it, in any language."""
    url_variables: str = ""
    """Matches the variables that hold its URL although their names do not say so."""

    # How a service is connected to its bundled server.
    variables: tuple[str, ...] = ()
    """The conventional variables, for a project that names none."""
    spring_variables: tuple[str, ...] = ()
    """Those of Spring, if they differ. An SQL database is always Spring's data source."""
    framework_names: Mapping[str, str] = field(default_factory=dict)
    """Its name in `DB_CLIENT` (Knex) and `DB_CONNECTION` (Laravel), by their last word."""
    async_driver: str = ""
    """What follows the `+` in an asynchronous URL of SQLAlchemy."""
    login_parameters: tuple[str, ...] = ()
    """The parts of a login that its library can create. Without any, the default login holds."""

    # How planc finds a running server, and logs in.
    other_programs: tuple[str, ...] = ()
    """Further names that the listening process may have."""
    health_clients: tuple[str, ...] = ()
    """The programs of its health checks, if its image begins with a temporary server."""
    accounts: tuple[Account, ...] = (Account(),)
    """The first that has a user and a database is used, or else the last."""
    driver: str = ""
    """The Python module with which planc connects."""

    @property
    def name(self) -> str:
        return self.servers[0].name

    @property
    def is_sql(self) -> bool:
        return self.kind is Kind.SQL

    @property
    def extra(self) -> str:
        """The extra of planc that has its driver."""
        return "sql" if self.is_sql else self.name

    @property
    def is_primary(self) -> bool:
        """Whether it can be the main database of an application."""
        return self.kind in (Kind.SQL, Kind.DOCUMENTS)

    @property
    def has_store(self) -> bool:
        """Whether `planc init` searches it for a write, with the module `stores/NAME_store.py`."""
        return self.kind is not Kind.BROKER

    @property
    def default_login(self) -> Credentials:
        """The login of a server without settings. If it has no user, the server demands none."""
        return self.accounts[-1].default

    @property
    def programs(self) -> tuple[str, ...]:
        return (*(each.program for each in self.servers), *self.other_programs)

    @cached_property
    def words(self) -> tuple[str, ...]:
        """What names it as a word of a variable, a scheme or an image, as `pg` does in `PG_URL`."""
        names = (each.name for each in self.servers)
        return tuple(filter(None, (*names, self.scheme, *self.images, *self.other_words)))


POSTGRES = Product(
    title="PostgreSQL",
    kind=Kind.SQL,
    servers=(BundledServer("postgres", "postgres", ("postgresql", "pg")),),
    port=5432,
    scheme="postgresql",
    images=("postgres", "postgresql", "postgis", "pgvector", "timescaledb"),
    other_words=("pg", "pgx", "pgsql", "psql", "timescale"),
    stems=("postg", "pgsql"),
    packages=r"psycopg2?(-binary)?|asyncpg|pg|pg-promise|pgx|lib/pq|(tokio-)?postgres(ql)?",
    variables=("DATABASE_URL", "PGHOST", "PGPORT", "PGUSER", "PGPASSWORD", "PGDATABASE"),
    framework_names={"CLIENT": "pg", "CONNECTION": "pgsql"},
    async_driver="asyncpg",
    login_parameters=("database", "user"),
    other_programs=("postmaster",),
    health_clients=("pg_isready", "psql"),
    accounts=(
        Account(
            user=("POSTGRES_USER",),
            password=("POSTGRES_PASSWORD",),
            database=("POSTGRES_DB", "POSTGRES_USER"),
            default=Credentials("postgres", database="postgres"),
        ),
    ),
    driver="psycopg",
)
MYSQL = Product(
    title="MySQL",
    kind=Kind.SQL,
    servers=(BundledServer("mysql", "mysqld"), BundledServer("mariadb", "mariadbd")),
    port=3306,
    scheme="mysql",
    images=("mysql", "mariadb"),
    other_words=("mysql2",),
    stems=("mysql", "maria"),
    packages=r"mysql(2|client|-connector[\w-]*)?|(py|aio)mysql|asyncmy|mariadb(-java-client)?",
    variables=("DATABASE_URL",),
    framework_names={"CLIENT": "mysql2"},
    async_driver="aiomysql",
    login_parameters=("database", "user", "password"),
    health_clients=("mysql", "mysqladmin", "mariadb", "mariadb-admin"),
    # The application's user comes first, because root can also write to a read-only replica.
    accounts=(
        Account(
            user=("MARIADB_USER", "MYSQL_USER"),
            password=("MARIADB_PASSWORD", "MYSQL_PASSWORD"),
            database=("MARIADB_DATABASE", "MYSQL_DATABASE"),
        ),
        Account(
            password=("MARIADB_ROOT_PASSWORD", "MYSQL_ROOT_PASSWORD"),
            database=("MARIADB_DATABASE", "MYSQL_DATABASE"),
            default=Credentials("root", database="mysql"),
        ),
    ),
    driver="pymysql",
)
MONGODB = Product(
    title="MongoDB",
    kind=Kind.DOCUMENTS,
    servers=(BundledServer("mongodb", "mongod", ("mongo",)),),
    port=27017,
    scheme="mongodb",
    images=("mongo",),
    stems=("mongo",),
    packages=r"mongoose|([\w-]+-data-)?mongodb|pymongo|motor|beanie|mongoengine|mongo-driver",
    url_variables=r"(MONGO_?DB|MONGO|DB|DATABASE)_CONNECTION|MONGO(DB)?|DB|DATABASE",
    variables=("MONGODB_URI",),
    spring_variables=("SPRING_DATA_MONGODB_URI",),
    login_parameters=("database", "user", "password"),
    health_clients=("mongo", "mongosh"),
    accounts=(
        Account(
            user=("MONGO_INITDB_ROOT_USERNAME", "MONGODB_INITDB_ROOT_USERNAME"),
            password=("MONGO_INITDB_ROOT_PASSWORD", "MONGODB_INITDB_ROOT_PASSWORD"),
        ),
    ),
    driver="pymongo",
)
REDIS = Product(
    title="Redis",
    kind=Kind.KEYS,
    servers=(BundledServer("redis", "redis-server"), BundledServer("valkey", "valkey-server")),
    port=6379,
    scheme="redis",
    images=("redis", "valkey"),
    other_words=("rediss",),
    stems=("redis", "valkey"),
    packages=r"(io|aio|go-|django-|[\w-]+-data-)?redis|redigo|bull(mq)?|sidekiq|valkey",
    url_variables=r"(CELERY_)?(BROKER_URL|RESULT_BACKEND)|CACHE_URL|REDIS",
    variables=("REDIS_URL",),
    spring_variables=("SPRING_DATA_REDIS_HOST",),
    other_programs=("keydb-server", "dragonfly"),
    accounts=(
        Account(
            password=("REDIS_PASSWORD", "VALKEY_PASSWORD", "REDISCLI_AUTH"),
            password_option="--requirepass",
        ),
    ),
)
RABBITMQ = Product(
    title="RabbitMQ",
    kind=Kind.BROKER,
    servers=(BundledServer("rabbitmq", "rabbitmq-server", ("rabbit",)),),
    port=5672,
    scheme="amqp",
    images=("rabbitmq",),
    other_words=("rabbit", "rmq", "amqps", "pyamqp", "pyamqps"),
    packages=r"(aio[-_])?pika|amqplib|amqp091-go|lapin|spring-boot-starter-amqp",
    url_variables=r"(CELERY_)?BROKER_URL",
    variables=("AMQP_URL",),
    spring_variables=("SPRING_RABBITMQ_HOST",),
    accounts=(
        Account(
            user=("RABBITMQ_DEFAULT_USER",),
            password=("RABBITMQ_DEFAULT_PASS",),
            database=("RABBITMQ_DEFAULT_VHOST",),
            default=Credentials("guest", "guest", "/"),
        ),
    ),
    driver="aio_pika",
)
NATS = Product(
    title="NATS",
    kind=Kind.BROKER,
    servers=(BundledServer("nats", "nats-server", ("jetstream",)),),
    port=4222,
    scheme="nats",
    images=("nats",),
    packages=r"(async-)?nats(-py|\.go)?|jnats",
    variables=("NATS_URL",),
    driver="nats",
)
PRODUCTS: tuple[Product, ...] = (POSTGRES, MYSQL, MONGODB, REDIS, RABBITMQ, NATS)

EMBEDDED = Product(
    title="an embedded database",
    kind=Kind.SQL,
    servers=(),
    port=0,
    scheme="",
    other_words=("sqlite", "sqlite3", "aiosqlite", "aiosqlite3", "h2", "hsqldb"),
)
"""A database without a server, which a bundled SQL server can replace."""


def product_named(text: str) -> Product | None:
    """Return the product of the first word that names one, as in `jdbc:postgresql`."""
    for word in re.split(r"[^a-z0-9]+", text.lower()):
        for product in (*PRODUCTS, EMBEDDED):
            if word in product.words:
                return product
    return None


def bundled_servers() -> dict[str, tuple[Product, BundledServer]]:
    """Return the server for each name that `--with` and `--system` accept, such as `pg`."""
    return {
        name: (product, server)
        for product in PRODUCTS
        for server in product.servers
        for name in (server.name, *server.synonyms)
    }
