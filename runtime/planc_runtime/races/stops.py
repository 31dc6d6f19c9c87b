"""The result of an attempt to stop a write half-way."""

from typing import NamedTuple

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.trials import Void


class Stop(NamedTuple):
    reply: Reply
    held: SqlStatement | None = None
    miss: Void | None = None
    """Why the write has met no fault. It has been sent all the same, and so is judged."""
