"""The reasons for which no check reads a place that has a write's text."""

from enum import Enum


class Doubt(Enum):
    # The database says so.
    VOLATILE = "a crash empties it"
    EXPIRING = "its records expire"
    EVICTED = "the server evicts keys"
    INDEX = "a full-text index"
    PARTITION = "it is a part of another table"
    UNSELECTABLE = "no query of a plan can select it"

    # The replays show it.
    UNSTABLE = "it differs between the replays"
    CONSUMED = "its rows were gone later"
    UNFINISHED = "its job had not ended"
    HISTORY = "it has a copy of the record, as a history does"
    QUOTATION = "it only quotes the record, as a log or a queue does"
    FEED = "it repeats a text of the record without a link, as a feed or an index does"
    STATISTICS = "it belongs to an older record, as statistics do"
    SHARED_ROW = "one row for many writes, which may be trimmed"
    FOREIGN_ID = "it has only the id from another database"
    CACHE = "probably a cache or a queue"

    # Names suggest it.
    JOB_LIBRARY = "a job library owns it"
    JOB_QUEUE = "it has the columns of a job queue"
    EXPIRY_COLUMN = "its rows have a time of expiry"
    SIDE_NAME = "it is not the record, and its name suggests rows that may be lost or repeated"
