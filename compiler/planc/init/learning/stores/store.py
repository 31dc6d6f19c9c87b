"""What the search for footprints needs from one database."""

import itertools
from abc import ABC, abstractmethod

from planc.init.learning.stores.footprints import Query
from planc.init.learning.stores.selections import Selection
from planc.init.learning.stores.tables import Row
from planc_runtime.databases.tables import Omission

_SERIALS = itertools.count()


class Store(ABC):
    noun = "row"
    is_secondary = False
    """Whether applications mostly keep copies and queues in it."""

    def __init__(self, service: str) -> None:
        self.service = service
        self.serial = next(_SERIALS)
        self.omitted: dict[str, Omission] = {}
        """The tables that are not read."""

    @abstractmethod
    def read(self) -> list[Row]:
        """Return at least the rows that were added since the first call. Raises Unreadable."""

    @abstractmethod
    def queries(self, selection: Selection) -> tuple[Query, Query] | None:
        """Return the read of all writes and that of one, unless a plan cannot express them."""

    @abstractmethod
    def close(self) -> None: ...
