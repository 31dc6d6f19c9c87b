"""The built-in functions that an expression may call. Each module declares those of one topic."""

from planc.vocabulary.functions import aiming, nodes, observations, requests, values
from planc.vocabulary.functions.definition import FunctionDefinition

__all__ = [
    "AIMING",
    "COOKIE",
    "FUNCTIONS",
    "MAJORITY_SERVES",
    "SCHEMA_FILE",
    "TOPICS",
    "FunctionDefinition",
]

TOPICS: dict[str, tuple[FunctionDefinition, ...]] = {
    "Choosing nodes": nodes.DEFINITIONS,
    "Observing the system": observations.DEFINITIONS,
    "Lists and strings": values.DEFINITIONS,
    "Building requests": requests.DEFINITIONS,
    "Inside the bundled incidents": aiming.DEFINITIONS,
}
FUNCTIONS = {function.name: function for topic in TOPICS.values() for function in topic}

SCHEMA_FILE = "schema_file"
"""The function that the compiler evaluates. The generated module contains its result."""
COOKIE = "cookie"
ERRORS_IN_STOP = "errors_in_stop"
MAJORITY_SERVES = "majority_serves"
AIMING = frozenset(each.name for each in aiming.DEFINITIONS)
"""The functions that steer the loads of their scenario."""
