"""The wait until InnoDB has removed deleted rows from its indexes, which it does in the background.

Until then, a locking read of such a key locks the deleted entry, and a second one waits. If the key
had never existed, both would get the lock on its gap, and their insertions would deadlock.
"""

import re
import time
from collections.abc import Callable
from typing import Any

Fetch = Callable[[str], list[Any]]

_TIMEOUT = 1
"""Seconds. The purge cannot end while the service keeps an older snapshot open.

MySQL also reports no progress after a transaction that has only locked rows.
"""
_POLL = 0.005
_PROGRESS = re.compile(r"Trx id counter (\d+)\nPurge done for trx's n:o < (\d+).*state: (.*)")


def await_purge_of_mariadb(fetch: Fetch) -> None:
    """Despite its form, the statement changes no setting. It needs the privilege SUPER."""
    limit = f"set statement max_statement_time = {_TIMEOUT}"
    fetch(f"{limit} for set global innodb_max_purge_lag_wait = 0")


def await_purge_of_mysql(fetch: Fetch) -> None:
    """MySQL reports the progress only in a text, which needs the privilege PROCESS."""
    deadline, next_transaction = time.monotonic() + _TIMEOUT, None
    while found := _PROGRESS.search(fetch("show engine innodb status")[0][-1]):
        next_transaction = next_transaction or int(found[1])
        is_done = int(found[2]) >= next_transaction and "idle" in found[3]
        if is_done or time.monotonic() > deadline:
            return
        time.sleep(_POLL)
