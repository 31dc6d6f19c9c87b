"""Credentials that a node's settings give its server, by the conventions of the official images."""

import re
import shlex
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from string import Template
from typing import Any
from urllib.parse import unquote

from planc_runtime.interfaces.node import Launch, command_of, environment_of
from planc_vocabulary.products import PRODUCTS, Credentials, Product

_MENTIONS = {
    each: re.compile("|".join((*each.stems, *(rf"(?<![a-z\d]){e}" for e in each.words))), re.I)
    for each in PRODUCTS
    if each.has_store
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
    """The name of its product, or empty if the variable does not tell."""
    user: str
    password: str = field(repr=False)
    database: str = ""
    """The database that the variable names, or in which it says that the user is defined."""


def logins_of(nodes: Iterable[Any]) -> tuple[ServiceLogin, ...]:
    """Return the logins to databases that the variables of some nodes hold."""
    launches = {each.service.name.rpartition(".")[2]: each.launch for each in nodes if each.launch}
    return tuple(e for name, one in launches.items() for e in _logins(name, environment_of(one)))


def logins_to(product: Product, logins: Iterable[ServiceLogin]) -> list[ServiceLogin]:
    """Return the logins that may be meant for a product, with those that name it first."""
    found = [each for each in logins if each.product in (product.name, "")]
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
    return next((each.name for each, pattern in _MENTIONS.items() if pattern.search(text)), "")


def _setting(text: str, names: str) -> str:
    """Return a value from a connection string or from the query of a URL."""
    found = re.search(_SETTING.format(names), text)
    return "" if found is None else found[1] or found[2] or ""


def credential_variables(env: Mapping[str, str]) -> dict[str, str]:
    """Return the variables that start like those of a product's login, such as `POSTGRES_HOST`."""
    accounts = (each for product in PRODUCTS for each in product.accounts)
    names = (name for each in accounts for name in (*each.user, *each.password, *each.database))
    prefixes = tuple(name.partition("_")[0] for name in names)
    return {name: value for name, value in env.items() if name.startswith(prefixes)}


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


def of_product(
    product: Product, env: Mapping[str, str], command: Sequence[str] = ()
) -> Credentials:
    """Return the login that a server's settings give it, such as `POSTGRES_PASSWORD`."""

    def first(variables: Sequence[str], default: str) -> str:
        return next(filter(None, map(env.get, variables)), default)

    for account in product.accounts:
        default = account.default
        in_command = account.password_option and option(command, env, account.password_option)
        found = Credentials(
            first(account.user, default.user),
            in_command or first(account.password, default.password),
            first(account.database, default.database),
        )
        if found.user and found.database:
            break
    return found


def of_launch(product: Product, launch: Launch) -> Credentials:
    return of_product(product, environment_of(launch), command_of(launch))


def of_driver(driver: str, env: Mapping[str, str]) -> Credentials:
    """Return the credentials for a SQL driver, such as `pg8000`, if its database is known."""
    for product, pattern in _MENTIONS.items():
        if product.is_sql and (driver.startswith(product.driver) or pattern.search(driver)):
            return of_product(product, env)
    return Credentials()
