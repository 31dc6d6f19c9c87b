"""The configuration of a node, including the defect that it runs with."""

import os
from dataclasses import dataclass, field
from enum import StrEnum, auto
from pathlib import Path


class Bug(StrEnum):
    """The defects, which the benchmark's README describes."""

    NONE = ""
    NEVER_REPLICATES = auto()
    NEVER_SYNCS = auto()
    BUFFERED_JOURNAL = auto()
    WIPED_NODE_VOTES = auto()
    UNILATERAL_MEMBERSHIP = auto()
    COMPACTION_REAPPLIES = auto()
    INDEX_AHEAD_OF_DATA = auto()
    UNCERTIFIED_READS = auto()
    LIBRARY_RETRIES = auto()
    DEPRECATED_MESSAGE = auto()
    RING_REPLICATION = auto()
    EXPIRED_SESSION = auto()


@dataclass(frozen=True)
class Settings:
    name: str
    data: Path
    addresses: dict[str, str]
    """The IP address of each node, including this one and the spare ones."""
    http_port: int
    raft_port: int
    bug: Bug = field(default_factory=lambda: Bug(os.environ.get("BUG", "")))
    version: int = field(default_factory=lambda: int(os.environ.get("STORE_VERSION", "1")))
    founders: int = field(default_factory=lambda: int(os.environ.get("STORE_FOUNDERS", "3")))
    """How many of the first nodes are members from the start."""
