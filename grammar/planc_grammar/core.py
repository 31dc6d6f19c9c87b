"""The core of the language, and the extension that each other keyword belongs to.

The core has what a person needs to write a first plan for a replicated system, or for a service
with a database. Words that mostly `planc init` writes belong to extensions.
"""

from __future__ import annotations

from dataclasses import dataclass

from planc_vocabulary.measures import MEASURES


def _words(text: str) -> frozenset[str]:
    return frozenset(text.split())


CORE = _words("""
    acknowledged agrees all allow and any appears as at auth availability build by call catches
    client clients cluster command connect cookies crash depends each else env eventually every
    exactly expect explore extend fail false flow for form from has header history if in is json
    keys least let library lose lost mix no nodes none not of on once or others over partition pause
    plan plant port ports python query rate ready restart returns role run sandbox scenario service
    setup start status stop tcp then think timeout together true unknown unsynced until use wait
    when with within workload write writes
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
        "about cases covers mortal only owner seed severity simulator skip stress tags without",
    ),
    _extension("known bugs", "README", "xfail"),
    _extension(
        "service settings",
        "services",
        "args binary cwd file job metrics mode module needs package param path replicas user wheel",
    ),
    _extension("TLS", "services", "tls"),
    _extension("fault models", "services", "down tolerates"),
    _extension("cluster settings", "clusters", "addresses alias loss retransmit spare zone"),
    _extension("mocks", "clusters", "mock text"),
    _extension(
        "Kubernetes clusters",
        "clusters",
        "chart container deployment manifests selector statefulset",
    ),
    _extension(
        "client and workload settings",
        "clients",
        "absent lease operations processes route session size unique",
    ),
    _extension(
        "control flow",
        "statements",
        """abort always exec fails find http invariant largest mark never one out pick repeat stays
        after set steps times weight""",
    ),
    _extension("generated values", "statements", "like unlike values"),
    _extension("upgrades", "statements", "back roll upgrade"),
    _extension("state machines", "statements", "initial machine state"),
    _extension("advisories of races", "statements", "advisory"),
    _extension("SQL schedules", "statements", "given play schedule showing"),
    _extension("node faults", "faults", "child fault heal resume send"),
    _extension(
        "network faults",
        "faults",
        """bridge connections corrupt cut drop duplicate flap isolate limit links mid move
        refuse reorder reply request silently slow through to""",
    ),
    _extension(
        "disk and resource faults",
        "faults",
        "bits cpu disk exhaust files fill flip fsync names throttle truncate",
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
    _extension("expressions", "expressions", "contains join matches peers"),
    _extension(
        "expectations",
        "expectations",
        "case except ignoring illegal levels line log off reached refused schema some transition",
    ),
    _extension("windows", "expectations", "before between during faults outside"),
    _extension(
        "measures",
        "measures",
        """baseline bytes delivery error growth increase lag max mean memory min open requests
        slower than time""",
        *(name for name in MEASURES if " " not in name and name not in CORE),
    ),
    _extension("invariants across services", "cross-service", "most nothing per"),
    _extension("HTTP", "http", "body multipart ok"),
    _extension("gRPC", "grpc", "grpc"),
    _extension("streams", "streams", "reconnect subscribers"),
    _extension("databases", "databases", "isolation transaction"),
    _extension("containers", "compose", "arg dockerfile entrypoint image profiles target"),
)


def extension_of(word: str) -> Extension | None:
    """Return the extension of a keyword, or None for the core and for a word that is no keyword."""
    return next((each for each in EXTENSIONS if word in each.keywords), None)
