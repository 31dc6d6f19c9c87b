"""The core of the language, and the extension that each other keyword belongs to.

The core is enough for the first pages of the manual and for the plans that `planc init` writes.
"""

from __future__ import annotations

from dataclasses import dataclass


def _words(text: str) -> frozenset[str]:
    return frozenset(text.split())


CORE = _words("""
    acknowledged agrees alias allow and appears as at auth build by call cases catches client
    clients cluster command connect cookies crash depends each else env eventually every exactly
    expect extend false fault flow for form from has header history if in is job json keys least
    let library lose lost mix most no nodes none of ok on once or over pause plan plant port ports
    python query rate reached ready restart returns run sandbox scenario service set setup start
    stop stress tcp then think timeout together true unknown unsynced until use wait when with
    within without workload write writes
""")


@dataclass(frozen=True)
class Extension:
    """The keywords of one topic. A word with several uses belongs to the most common one."""

    topic: str
    page: str
    """The page of the manual, relative to `docs`."""
    keywords: frozenset[str]


def _extension(topic: str, page: str, keywords: str) -> Extension:
    return Extension(topic, f"reference/{page}.md", _words(keywords))


EXTENSIONS = (
    _extension(
        "faults",
        "faults",
        """all answers any bits bridge child connections corrupt cpu creates cut delete disk drain
        drift drop duplicate equivocate evict exhaust fail files fill flap flip fsync inject into
        isolate it jump lie limit links make messages mid move names node occurrence others
        partition pod refuse removes renames reorder replay reply request resume send sends silence
        silently skew slow syncs through throttle to truncate truncates""",
    ),
    _extension(
        "measures",
        "measures",
        """availability baseline bytes delivery downtime error goodput growth increase lag latency
        max mean memory metric min open recovery requests share slower staleness than throughput
        time""",
    ),
    _extension(
        "expectations",
        "expectations",
        """after before between case during except faults ignoring illegal levels line log off
        outside refused schema some transition""",
    ),
    _extension("invariants across services", "cross-service", "nothing per"),
    _extension(
        "statements",
        "statements",
        """abort always back exec explore fails find given heal http initial invariant largest
        machine mark never one out pick play repeat roll schedule showing state stays times upgrade
        weight""",
    ),
    _extension("expressions", "expressions", "contains join matches not peers"),
    _extension(
        "scenarios",
        "README",
        "about covers mortal only owner profiles seed severity simulator skip tags xfail",
    ),
    _extension(
        "services",
        "services",
        """arg args binary cwd dockerfile down entrypoint file hook image metrics mode module needs
        package param path replicas role status target tls tolerates undo user wheel""",
    ),
    _extension(
        "clusters",
        "clusters",
        """addresses chart container deployment loss manifests mock retransmit selector spare
        statefulset text zone""",
    ),
    _extension(
        "clients",
        "clients",
        "absent lease like operations processes route size steps unique unlike values",
    ),
    _extension("HTTP", "http", "body multipart"),
    _extension("gRPC", "grpc", "grpc"),
    _extension("streams", "streams", "reconnect subscribers"),
    _extension("databases", "databases", "isolation transaction"),
)


def extension_of(word: str) -> Extension | None:
    """Return the extension of a keyword, or None for the core and for a word that is no keyword."""
    return next((each for each in EXTENSIONS if word in each.keywords), None)
