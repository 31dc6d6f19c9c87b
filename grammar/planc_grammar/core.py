"""The core of the language, and the extension that each other keyword belongs to.

The core is enough for the first pages of the manual and for the plans that `planc init` writes.
"""

from __future__ import annotations

from dataclasses import dataclass

from planc_vocabulary.measures import MEASURES


def _words(text: str) -> frozenset[str]:
    return frozenset(text.split())


CORE = _words("""
    acknowledged agrees alias allow and appears as at auth build by call catches client
    clients cluster command connect cookies crash depends each else env eventually every exactly
    expect explore extend false flow for form from has header history if in is job json keys least
    let library lose lost mix most no nodes none of ok on once or over pause plan plant port ports
    python query rate reached ready restart returns run sandbox scenario service set setup start
    steps stop stress tcp then think timeout together true unknown unsynced until use wait when with
    within without workload write writes
""")


@dataclass(frozen=True)
class Extension:
    """The keywords of one topic. A word with several uses belongs to the most common one."""

    topic: str
    page: str
    """The page of the manual, relative to `docs`."""
    keywords: frozenset[str]


def _extension(topic: str, page: str, *keywords: str) -> Extension:
    return Extension(topic, f"reference/{page}.md", _words(" ".join(keywords)))


EXTENSIONS = (
    _extension(
        "scenario settings",
        "README",
        "about cases covers mortal only owner seed severity simulator skip tags",
    ),
    _extension("known bugs", "README", "xfail"),
    _extension(
        "service settings",
        "services",
        """args binary cwd file metrics mode module needs package param path replicas role status
        user wheel""",
    ),
    _extension("TLS", "services", "tls"),
    _extension("fault models", "services", "down tolerates"),
    _extension("cluster settings", "clusters", "addresses after loss retransmit spare zone"),
    _extension("mocks", "clusters", "mock"),
    _extension("Kubernetes clusters", "clusters", "chart deployment manifests statefulset"),
    _extension(
        "client and workload settings",
        "clients",
        "absent operations route size unique",
    ),
    _extension(
        "control flow",
        "statements",
        """abort always exec fails find http invariant largest mark never one out pick repeat stays
        times weight""",
    ),
    _extension("generated values", "statements", "like unlike values"),
    _extension("upgrades", "statements", "back roll upgrade"),
    _extension("state machines", "statements", "initial machine state"),
    _extension("SQL schedules", "statements", "given play schedule showing"),
    _extension("node faults", "faults", "all any child fault heal others resume send"),
    _extension(
        "network faults",
        "faults",
        """bridge connections corrupt cut drop duplicate flap isolate limit links mid move
        partition refuse reorder reply request silently slow through to""",
    ),
    _extension(
        "disk and resource faults",
        "faults",
        "bits cpu disk exhaust fail files fill flip fsync names throttle truncate",
    ),
    _extension("clock faults", "faults", "drift jump skew"),
    _extension(
        "triggers",
        "faults",
        "answers creates it occurrence removes renames sends syncs truncates",
    ),
    _extension("Kubernetes faults", "faults", "delete drain evict node pod"),
    _extension(
        "hooks and Byzantine faults",
        "faults",
        "equivocate hook inject into lie make messages replay silence undo",
    ),
    _extension("expressions", "expressions", "contains join matches not peers"),
    _extension(
        "expectations",
        "expectations",
        "case except ignoring illegal levels line log off refused schema some transition",
    ),
    _extension("windows", "expectations", "before between during faults outside"),
    _extension(
        "measures",
        "measures",
        """baseline bytes delivery error growth increase lag max mean memory min open requests
        slower than time""",
        *(name for name in MEASURES if " " not in name),
    ),
    _extension("invariants across services", "cross-service", "nothing per"),
    _extension("HTTP", "http", "body multipart"),
    _extension("gRPC", "grpc", "grpc"),
    _extension("streams", "streams", "reconnect subscribers"),
    _extension("databases", "databases", "transaction"),
    _extension(
        "rarely needed forms",
        "rare-forms",
        """arg container dockerfile entrypoint image isolation lease processes profiles selector
        target""",
    ),
    _extension("other spellings", "other-spellings", "text"),
)


def extension_of(word: str) -> Extension | None:
    """Return the extension of a keyword, or None for the core and for a word that is no keyword."""
    return next((each for each in EXTENSIONS if word in each.keywords), None)
