"""Credentials that a node's settings give its server, by the conventions of the official images."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from string import Template
from typing import TYPE_CHECKING, Any
from urllib.parse import unquote

if TYPE_CHECKING:
    from planc_runtime.interfaces.node import Launch

POSTGRES, MYSQL, MONGODB, REDIS = "PostgreSQL", "MySQL", "MongoDB", "Redis"
_PRODUCTS = {
    POSTGRES: re.compile(r"postg|pgsql|(^|_)pg", re.I),
    MYSQL: re.compile(r"mysql|maria", re.I),
    MONGODB: re.compile(r"mongo", re.I),
    REDIS: re.compile(r"redis|valkey", re.I),
}
_ANY_DATABASE = re.compile(r"(^|_)db|database|datasource|sql|connection_?string", re.I)
_URL = re.compile(
    r"(?:(?P<scheme>[\w+:-]+)://)?(?P<user>[^:/@\s]*):(?!//)(?P<password>[^\s?]+)@(?P<rest>\S*)"
)
_SETTING = r"(?i)(?:^|[\s;?&])(?:{})\s*=\s*(?:'([^']*)'|([^\s;&]*))"
_PASSWORD_VARIABLE = re.compile(r"(.*?)(?:PASSWORD|PASSWD|PASS|PWD)", re.I)


@dataclass(frozen=True, slots=True)
class ServiceLogin:
    """A login to a database that a variable of a service holds, such as `DATABASE_URL`."""

    service: str
    variable: str
    product: str
    """Empty if the variable does not tell."""
    user: str
    password: str = field(repr=False)
    database: str = ""
    """The database that the variable names, or in which it says that the user is defined."""


@dataclass(frozen=True, slots=True)
class Credentials:
    user: str = ""
    password: str = field(default="", repr=False)
    database: str = ""


def environment_of(launch: Launch) -> dict[str, str]:
    """Return a node's variables. `X_FILE` also sets `X` if it names a secret or a mounted file."""
    env = dict(launch.env)
    mounts = {each.target: each for each in launch.container.mounts} if launch.container else {}
    for name, path in launch.env.items():
        mount = mounts.get(path)
        if name.endswith("_FILE") and mount is not None and mount.kind in ("file", "bind"):
            with suppress(OSError, ValueError):
                text = Path(mount.source).read_text("utf-8") if mount.source else mount.content
                env.setdefault(name.removesuffix("_FILE"), (text or "").rstrip("\n"))
    return env


def logins_of(nodes: Iterable[Any]) -> tuple[ServiceLogin, ...]:
    """Return the logins to databases that the variables of some nodes hold."""
    launches = {each.service.name.rpartition(".")[2]: each.launch for each in nodes if each.launch}
    return tuple(e for name, one in launches.items() for e in _logins(name, environment_of(one)))


def logins_to(product: str, logins: Iterable[ServiceLogin]) -> list[ServiceLogin]:
    """Return the logins that may be meant for a product, with those that name it first."""
    found = [each for each in logins if each.product in (product, "")]
    return sorted(found, key=lambda each: not each.product)


def passwords_of(logins: Iterable[ServiceLogin]) -> dict[str, dict[str, str]]:
    """Return the value of `node.passwords`: the password of each service and variable."""
    found: dict[str, dict[str, str]] = {}
    for each in logins:
        found.setdefault(each.service, {})[each.variable] = each.password
    return found


def _logins(service: str, env: Mapping[str, str]) -> Iterator[ServiceLogin]:
    by_capitals = {name.upper(): value for name, value in env.items()}
    for name, value in env.items():
        scheme = value.partition("://")[0] if "://" in value else ""
        product = _product(scheme) or _product(name)
        if not (product or _ANY_DATABASE.search(name)):
            continue
        if variable := _PASSWORD_VARIABLE.fullmatch(name):
            start = variable[1].upper()
            users = (by_capitals.get(start + each) for each in ("USER", "USERNAME", "USER_NAME"))
            user = next(filter(None, users), "root" if start.endswith("ROOT_") else "")
            names = (by_capitals.get(start + each) for each in ("DATABASE", "DB", "NAME"))
            yield ServiceLogin(service, name, product, user, value, next(filter(None, names), ""))
        elif password := _setting(value, "password|pwd"):
            user = _setting(value, "user|username|user id|uid")
            yield ServiceLogin(
                service, name, product, user, unquote(password) if scheme else password
            )
        elif url := _URL.match(value):
            decode = unquote if scheme else str
            path = url["rest"].partition("?")[0].partition("/")[2]
            parts = url["user"], url["password"], _setting(value, "authSource") or path
            yield ServiceLogin(service, name, product, *map(decode, parts))


def _product(text: str) -> str:
    return next((name for name, pattern in _PRODUCTS.items() if pattern.search(text)), "")


def _setting(text: str, names: str) -> str:
    """Return a value from a connection string or from the query of a URL."""
    found = re.search(_SETTING.format(names), text)
    return "" if found is None else found[1] or found[2] or ""


def credential_variables(env: Mapping[str, str]) -> dict[str, str]:
    """Return the variables from which this module may read credentials."""
    prefixes = ("POSTGRES_", "MYSQL_", "MARIADB_", "REDIS", "VALKEY_", "MONGO", "RABBITMQ_")
    return {name: value for name, value in env.items() if name.startswith(prefixes)}


def command_of(launch: Launch) -> tuple[str, ...]:
    """Return the command line that the plan or the Compose file gives a node."""
    container = launch.container
    entrypoint, command = (container.entrypoint, container.command) if container else ((), ())
    return (*(entrypoint or ()), *(launch.argv or command or ()))


def option(command: Sequence[str], env: Mapping[str, str], *names: str) -> str:
    """Return the value of the first of some options, also from the script of `sh -c`."""
    words = list(command)
    if "-c" in words[1:-1] and words[0].endswith("sh"):
        with suppress(ValueError):
            script = shlex.split(words[words.index("-c") + 1])
            words = [Template(word).safe_substitute(env) for word in script]
    for word, following in zip(words, [*words[1:], ""], strict=False):
        if word in names:
            return following
        # Redis also accepts a name and its value in one argument.
        for start in (f"{name}{separator}" for name in names for separator in "= "):
            if word.startswith(start):
                return word.removeprefix(start)
    return ""


def of_postgres(env: Mapping[str, str]) -> Credentials:
    user = env.get("POSTGRES_USER") or "postgres"
    return Credentials(user, env.get("POSTGRES_PASSWORD", ""), env.get("POSTGRES_DB") or user)


def of_mysql(env: Mapping[str, str]) -> Credentials:
    """Prefer the application's user, because root can also write to a read-only replica."""

    def variable(name: str) -> str:
        return env.get(f"MARIADB_{name}") or env.get(f"MYSQL_{name}", "")

    if variable("USER") and variable("DATABASE"):
        return Credentials(variable("USER"), variable("PASSWORD"), variable("DATABASE"))
    return Credentials("root", variable("ROOT_PASSWORD"), variable("DATABASE") or "mysql")


def of_redis(env: Mapping[str, str], command: Sequence[str]) -> Credentials:
    variables = ("REDIS_PASSWORD", "VALKEY_PASSWORD", "REDISCLI_AUTH")
    password = option(command, env, "--requirepass") or next(
        filter(None, map(env.get, variables)), ""
    )
    return Credentials(password=password)


def of_mongodb(env: Mapping[str, str]) -> Credentials:
    def variable(name: str) -> str:
        return env.get(f"MONGO_INITDB_ROOT_{name}") or env.get(f"MONGODB_INITDB_ROOT_{name}", "")

    return Credentials(variable("USERNAME"), variable("PASSWORD"))


def of_rabbitmq(env: Mapping[str, str]) -> Credentials:
    """The database is the virtual host."""
    defaults = {"USER": "guest", "PASS": "guest", "VHOST": "/"}
    return Credentials(*(env.get(f"RABBITMQ_DEFAULT_{k}") or v for k, v in defaults.items()))


def of_product(product: str, env: Mapping[str, str], command: Sequence[str]) -> Credentials:
    if product == REDIS:
        return of_redis(env, command)
    return {POSTGRES: of_postgres, MYSQL: of_mysql, MONGODB: of_mongodb}[product](env)


def of_driver(driver: str, env: Mapping[str, str]) -> Credentials:
    """Return the credentials for a SQL driver. They are empty if its database is not known."""
    name = driver.lower()
    if "mysql" in name or "mariadb" in name:
        return of_mysql(env)
    return of_postgres(env) if name.startswith(("psycopg", "pg")) else Credentials()
