"""Constants that list the allowed keywords of plan settings, such as key distributions and HTTP
methods.
"""

from planc_vocabulary.faults import FAULTS
from planc_vocabulary.protocols import PROTOCOLS
from planc_vocabulary.severities import SEVERITIES as SEVERITIES

CLIENT_PROTOCOLS = tuple(PROTOCOLS)

TARGET_WORDS = frozenset(
    {"all", "any", "each", "false", "if", "none", "not", "others", "true", "zone"}
)
"""A cluster or a node with such a name can be a target only after an alias."""

ROUTES = ("any", "sticky", "leader", "each")

DISTRIBUTIONS = ("uniform", "zipf", "latest", "sequential")
"""Key distributions. Only `zipf` takes a parameter."""

OUTCOME_WORDS = ("timeout", "connection lost", "connection refused", "4xx", "5xx")
"""The keywords that `unknown on` and `fail on` accept in addition to status codes."""

HTTP_METHODS = ("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "TRACE", "CONNECT")

HOOKS = tuple(kind for kind, row in FAULTS.items() if row.category == "byzantine")

SIGNALS = ("SIGTERM", "SIGINT", "SIGHUP", "SIGQUIT", "SIGKILL", "SIGUSR1", "SIGUSR2")

RESTART_POLICIES = ("no", "on-failure", "always", "unless-stopped")

START_CONDITIONS = ("started", "ready", "healthy", "completed")
"""The conditions of `depends on`. `healthy` is Compose's word for `ready`."""
