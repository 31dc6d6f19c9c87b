"""Names of the value types of the plan language."""

from typing import Literal

TypeName = Literal[
    "any",
    "number",
    "duration",
    "size",
    "rate",
    "bandwidth",
    "percent",
    "text",
    "bool",
    "none",
    "list",
    "record",
    "nodes",
    "workload",
    "history",
]
"""`any` is the type of external data, such as a response, which is known only at run time."""
