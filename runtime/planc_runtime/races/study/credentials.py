"""The search for the tables that hold the cookies and the tokens of clients."""

import hashlib
import re
from collections.abc import Iterable, Iterator
from urllib.parse import unquote

from planc_runtime.databases.contents import Contents
from planc_runtime.races.record.facts import Credentials

_TOKEN = re.compile(r"[\w-]{12,}")
"""A part of a credential that is too long to be equal to an unrelated cell."""


def credentials_in(contents: Contents, credentials: Iterable[str]) -> Iterator[Credentials]:
    tokens = {part for each in credentials for part in (each, *_TOKEN.findall(unquote(each)))}
    tokens = set(filter(_TOKEN.search, tokens))
    tokens |= {hashlib.sha256(each.encode()).hexdigest() for each in tokens}
    for name, table in contents.items() if tokens else ():
        columns = {
            column
            for row in table.rows
            for column, cell in row.items()
            if isinstance(cell, str) and cell in tokens
        }
        if columns:
            yield Credentials(name, is_key=bool(table.key) and columns.issuperset(table.key))
