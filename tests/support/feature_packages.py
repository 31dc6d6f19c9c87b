"""The features that an ordinary run on the simulator must not load."""

from collections.abc import Iterable

_OF_THE_COMPILER = (
    *("analysis.compose", "analysis.protobuf", "cli.init", "execution.remote"),
    *("accept", "hunt", "init", "live", "mutate", "tools.lsp"),
)
_OF_THE_RUNTIME = (
    *("backends.docker", "backends.external", "backends.kubernetes", "backends.local"),
    *("container_engine", "kubernetes_api", "linux", "remote"),
    *("databases", "doctor", "hunt", "live", "mutate", "races", "suites"),
    *("clients.grpc", "engine.compose"),
    *("engine.loads.process_pool", "engine.usercode.namespace_hosts"),
)
FEATURES = frozenset(
    {
        *(f"planc.{each}" for each in _OF_THE_COMPILER),
        *(f"planc_runtime.{each}" for each in _OF_THE_RUNTIME),
        *("planc_formats.compose", "planc_formats.grpc"),
    }
)


def features_among(modules: Iterable[str]) -> frozenset[str]:
    """Return the features that are loaded. Python loads a package before any of its modules."""
    return FEATURES.intersection(modules)
