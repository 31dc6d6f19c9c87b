"""The core of the language, and the extension that each other keyword belongs to.

The core has the keywords that hand-written plans use most, counted once for each plan in plans/,
in the guides and in bug reports. It leaves out labels such as `owner`, and the ways to install a
program. It adds the words of the first pages of the manual, and completes pairs such as `true` and
`false`. Words that mostly `planc init` writes, such as `flow` and `auth`, belong to extensions.
"""

from dataclasses import dataclass

from planc_vocabulary.measures import MEASURES


def _words(text: str) -> frozenset[str]:
    return frozenset(text.split())


CORE = _words("""
    acknowledged after all allow always and any appears as at availability build by call catches
    client clients cluster command connect crash depends each env eventually every exactly expect
    explore extend fail false fault for has heal history http in is isolate json keys latency let
    library links lose lost mix no nodes none not of on once or others over param partition pause
    plan plant port ports python query rate ready recovery restart returns role run sandbox scenario
    service set slow start status stop tags tcp think timeout together true unknown unsynced until
    use wait when within workload write writes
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
        "about cases covers mortal only owner seed severity simulator skip stress without",
    ),
    _extension("known bugs", "README", "xfail"),
    _extension(
        "service settings",
        "services",
        """args binary cwd file from job metrics mode module needs package path replicas setup user
        wheel""",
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
        "absent auth lease operations processes route session size unique",
    ),
    _extension(
        "control flow",
        "statements",
        """abort else exec fails find invariant largest mark never one out pick repeat stays steps
        times weight""",
    ),
    _extension("generated values", "statements", "like unlike values"),
    _extension("upgrades", "statements", "back roll upgrade with"),
    _extension("state machines", "statements", "initial machine state"),
    _extension("advisories of races", "statements", "advisory"),
    _extension("SQL schedules", "statements", "given play schedule showing"),
    _extension("node faults", "faults", "child resume send"),
    _extension(
        "network faults",
        "faults",
        """bridge connections corrupt cut drop duplicate flap limit mid move refuse reorder reply
        request silently through to""",
    ),
    _extension(
        "disk and resource faults",
        "faults",
        "bits cpu disk exhaust files fill flip fsync names reads throttle truncate",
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
    _extension("expressions", "expressions", "contains if join matches peers then"),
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
    _extension("invariants across services", "cross-service", "agrees least most nothing per"),
    _extension("HTTP", "http", "body cookies flow form header multipart ok"),
    _extension("gRPC", "grpc", "grpc"),
    _extension("streams", "streams", "reconnect subscribers"),
    _extension("databases", "databases", "isolation transaction"),
    _extension("containers", "compose", "arg dockerfile entrypoint image profiles target"),
)


def extension_of(word: str) -> Extension | None:
    """Return the extension of a keyword, or None for the core and for a word that is no keyword."""
    return next((each for each in EXTENSIONS if word in each.keywords), None)
