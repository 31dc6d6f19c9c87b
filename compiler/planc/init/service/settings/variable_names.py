"""What the name of a variable says: `DB_HOST` is the host of some database."""

import re
from dataclasses import dataclass
from enum import Enum

from planc_vocabulary.products import PRODUCTS, Product, product_named


class Part(Enum):
    """A part of a connection. The value matches the end of a name."""

    URL = r"(JDBC_)?UR[IL]|DSN|SOURCE|CONN(ECT(ION)?)?_?(STR(ING)?|UR[IL])|CONN(ECT)?|STRING"
    HOST = r"HOST_?(NAME)?|SERVER"
    ADDRESS = r"ADDR(ESS)?"
    PORT = r"PORT"
    USER = r"USER_?(NAME)?"
    PASSWORD = r"PASS(WORD|WD)?|PWD?"
    DATABASE = r"((DB|DATABASE)_?)?NAME|DB|DATABASE|V(IRTUAL_?)?HOST"
    TLS = r"((USE|ENABLE|REQUIRE)_)?(SSL|TLS)(_(ENABLED?|REQUIRED?))?"
    TLS_MODE = r"SSL_?MODE"
    KIND = r"CLIENT|DRIVER|DIALECT|ENGINE|TYPE|CONNECTION|"
    SWITCH = r"ENABLED?"


LOCATORS = (Part.URL, Part.HOST, Part.ADDRESS)
_ANY_DATABASE = frozenset(
    {"DB", "DATABASE", "DATASOURCE", "SQL", "TYPEORM", "RDS", "JDBC", "R2DBC"}
)
_PREFIXES = "|".join(word.upper() for each in PRODUCTS for word in each.words)
_JOINED_PREFIX = re.compile(rf"^(DB|{_PREFIXES})(?=HOST|PORT|USER|PASS|DATAB|NAME|SSL|UR[IL])")
"""The start of a name that lacks an underscore after its product, such as `PGHOST`."""
_QUALIFIER = re.compile(
    r"(A?SYNC|DEFAULT|DEV(ELOPMENT)?|INITDB|LOCAL|MAIN|MASTER|PRIMARY|PROD(UCTION)?|READ|REPLICA"
    r"|ROOT|TEST|WRITE|CACHE|)"
)
_OTHER_PRODUCT = re.compile(
    r"(^|_)(INFLUX|DYNAMO|CLICKHOUSE|MSSQL|ORACLE|NEO4J|COUCH|ELASTIC|CASSANDRA|GEO|MAXMIND|VECTOR)"
)


@dataclass(frozen=True)
class Meaning:
    group: str
    """The start of the name, which the parts of one connection share."""
    part: Part
    product: Product | None


def meaning_of(name: str) -> Meaning | None:
    """Return None for a name that is no part of a connection."""
    name = _JOINED_PREFIX.sub(r"\1_", name.upper())
    words = [each for each in name.split("_") if not _QUALIFIER.fullmatch(each)]
    if _OTHER_PRODUCT.search(name) or len(name) > 100:
        return None
    for index, word in enumerate(words, start=1):
        if word in _ANY_DATABASE or product_named(word):
            group, rest = "_".join(words[:index]), "_".join(words[index:])
            part = next((each for each in Part if re.fullmatch(each.value, rest)), None)
            if part is not None:
                return Meaning(group, part, product_named(group))
    return None
