"""The variables that source code reads, and the connections that it has built in."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from planc.init.service.repository_files import text_of
from planc.init.service.settings.connection_strings import (
    Connection,
    Login,
    connection_in,
)
from planc.init.service.settings.setting import Origin, Setting
from planc_vocabulary.products import PRODUCTS, product_named

_SOURCES = (
    ".py",
    ".js",
    ".mjs",
    ".cjs",
    ".ts",
    ".go",
    ".rs",
    ".java",
    ".kt",
    ".rb",
    ".php",
    ".exs",
)
_DATA = (".yml", ".yaml", ".toml", ".json", ".ini", ".conf")
SUFFIXES = (*_SOURCES, *_DATA, ".prisma", ".properties")
_MAX_CHARACTERS, _MAX_LINE = 8 * 2**20, 1000
_CONFIGURATION = re.compile(
    r"(?i)setting|conf|database|(?<![a-z])(db|env)|knexfile|data-?source|alembic\.ini|\.prisma"
)
_NAME = r"(?P<name>[A-Z][A-Z0-9_]{1,80})"
_LITERAL = (
    r"""(?:["'`](?P<text>[^"'`\n]{0,300})["'`]|(?P<plain>\d+|[Tt]rue|[Ff]alse)(?=\s*[,;)\n]))"""
)
_OR = r"\s*(?:\|\||\?\?|\?:|or\b|\.unwrap_or(?:_else)?\((?:\|_\|)?)\s*"
_READS = tuple(
    map(
        re.compile,
        (
            r"(?:[Ee]nv\w{0,12}(?:[.:]{1,2}\w+)?|ENV(?:\.fetch)?|config|[Gg]et\w{0,12}(?:<\w+>)?)"
            rf"""!?[(\[]\s*["']{_NAME}["'](?:(?:,\s*(?:default\s*=\s*)?|[)\]]{_OR}){_LITERAL})?""",
            rf"env\.{_NAME}\b(?:{_OR}{_LITERAL})?",
            rf'(?:env|envconfig|mapstructure)(?::| = )"{_NAME}[^"]*"'
            rf"(?: \w*[Dd]efault:{_LITERAL})?",
        ),
    )
)
_DESTRUCTURED = re.compile(r"\{([^{}]{1,2000})\}\s*=\s*process\.env\b")
_FIELD = re.compile(rf"(?m)^    (?P<name>[A-Za-z]\w*) *:[^=\n]+(?:= *{_LITERAL})?")
_PREFIX = re.compile(r"""env_prefix["']?\s*[=:]\s*["'](\w+)""")
_SETTINGS_CLASS = re.compile(r"(?m)^class \w+\(.*Settings.*\n((?:[ \t].*\n|\n)*)")
_SCHEMA_KEY = re.compile(rf"(?m)^ +{_NAME}: *(?:z\.|Joi\.|Env\.schema|(?:str|num|port|host|url)\()")
_CONNECTION = re.compile(
    r"""(?m)(?:["'`]|[:=] )((?:[\w+:]{2,40}://|[\w:]{1,80}@tcp\(|(?:host|user|dbname)=)[^"'`\n]*)"""
)
_KEYS = {
    "user": "USER|user(?:name)?",
    "password": "PASSWORD|password",
    "database": "NAME|DB|database(?:_name)?|db_?name",
}


@dataclass
class CodeSettings:
    settings: list[Setting] = field(default_factory=list)
    connections: list[Connection] = field(default_factory=list)
    """The built-in connections to a server for development."""


def code_settings(root: Path, files: Sequence[Path]) -> CodeSettings:
    """Search a bounded amount of text, beginning with the files that are named like settings."""
    found, size = CodeSettings(), 0
    names = (each.relative_to(root).as_posix() for each in files)
    for name in sorted(names, key=lambda each: (not _CONFIGURATION.search(each), "prod" in each)):
        is_configuration, is_data = bool(_CONFIGURATION.search(name)), name.endswith(_DATA)
        if (is_data and not is_configuration) or name.endswith(".properties"):
            continue
        lines = text_of(root / name).split("\n")
        if (size := size + sum(map(len, lines))) > _MAX_CHARACTERS:
            break
        kept = (e for e in lines if len(e) < _MAX_LINE and not e.lstrip().startswith(("#", "//")))
        text = "\n".join(kept) + "\n"
        origin = Origin.FRAMEWORK if name.endswith(".prisma") else Origin.CODE
        reads = _prisma_reads(text) if origin is Origin.FRAMEWORK else _reads(text)
        found.settings += (Setting(variable, value, origin, name) for variable, value in reads)
        found.connections += (each for each in _connections(text) if each.is_local or each.peer)
        found.connections += _keyed_connections(text, is_data=is_data) if is_configuration else ()
    return found


def _reads(text: str) -> Iterator[tuple[str, str]]:
    """Yield the name of each variable, with its default if that is a literal."""
    for pattern in _READS:
        yield from ((each["name"], _default(each)) for each in pattern.finditer(text))
    yield from ((each["name"], "") for each in _SCHEMA_KEY.finditer(text))
    if "process.env" in text:
        for names in _DESTRUCTURED.findall(text):
            yield from ((name, "") for name in re.findall(rf"\b{_NAME}\b", names))
    if "pydantic" in text:
        for body in _SETTINGS_CLASS.findall(text):
            prefix = "".join(_PREFIX.findall(body)[:1])
            yield from (((prefix + e["name"]).upper(), _default(e)) for e in _FIELD.finditer(body))


def _default(match: re.Match[str]) -> str:
    text = match["text"] or match["plain"] or ""
    return "" if "${" in text else text


def _prisma_reads(text: str) -> Iterator[tuple[str, str]]:
    products = filter(None, map(product_named, re.findall(r'provider\s*=\s*"(\w+)"', text)))
    for product in (each for each in products if each in PRODUCTS):
        for name in re.findall(r'(?:url|directUrl)\s*=\s*env\("(\w+)"\)', text):
            yield name, f"{product.scheme}://localhost"


def _connections(text: str) -> Iterator[Connection]:
    return filter(None, map(connection_in, _CONNECTION.findall(text)))


def _keyed_connections(text: str, *, is_data: bool) -> Iterator[Connection]:
    """Yield the login in a block such as Django's `DATABASES`, for the SQL server that it names."""
    quote = "?" * is_data

    def value(keys: str) -> str | None:
        pattern = rf"""(?m)\b(?:{keys})["']? *[:=] *["']{quote}([\w!@#%*+-]+)(?:["']|$)"""
        return next((each for each in re.findall(pattern, text) if each != "null"), None)

    login = Login(**{part: value(keys) for part, keys in _KEYS.items()})
    host = value("HOST|host") or ""
    if not host and not re.search(r"localhost|127\.0\.0\.1", text):
        login = Login(login.user, None, login.database)  # It may be that of a real server.
    sql = [each for each in PRODUCTS if each.is_sql]
    named = [each for each in sql if re.search(rf"(?i)\b({'|'.join(each.words)})(\b|_)", text)]
    if login.database:
        yield from (Connection(each, "", host=host, login=login) for each in named or sql)
