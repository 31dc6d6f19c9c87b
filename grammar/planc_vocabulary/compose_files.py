"""What a plan and planc.yaml can say about Compose files, without loading their reader."""

import re

HOST_ACCESSES = (
    "devices", "engine-socket", "external-volumes", "host-namespaces", "host-network", "privileged",
)  # fmt: skip
"""The values of `compose.allow` in planc.yaml."""


def is_compose_file(path: str) -> bool:
    """Return whether a name ends like `a.yaml`, `a.yml` or `a.yml.dist`."""
    return bool(re.search(r"\.ya?ml(\.(?!plan$)\w+)?$", path, re.IGNORECASE))
