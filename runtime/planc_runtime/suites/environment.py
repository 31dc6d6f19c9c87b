"""The environment of a test command."""

import os
import re
import shlex
from collections.abc import Mapping, Sequence
from pathlib import Path

from planc_host import project_environment
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.session.request import JUNIT_VARIABLE
from planc_vocabulary.address_variables import NodeAddress, address_variables

_NOT_INHERITED = re.compile(r"(PYTEST|PLANC|COV_CORE)_\w*|(?i:(https?|all)_proxy)")
"""These describe the session that runs the plan, or a proxy outside the test network."""


def hidden_variables(own: Mapping[str, str]) -> list[str]:
    return [name for name in os.environ if _NOT_INHERITED.fullmatch(name) and name not in own]


def variables(
    nodes: Sequence[ClusterNode], declared: Mapping[str, str], junit: Path
) -> dict[str, str]:
    """Return what planc and the plan set. The first node is that of the workload."""
    found = {
        **project_environment.variables(Path.cwd()),
        JUNIT_VARIABLE: str(junit),
        "PYTHONUNBUFFERED": "1",
        # Otherwise `go test` repeats a cached result.
        "GOFLAGS": f"{os.environ.get('GOFLAGS', '')} -count=1".strip(),
        # Otherwise jest-junit writes to the project, and parallel scenarios must take turns.
        "JEST_JUNIT_OUTPUT_FILE": str(junit),
    }
    found |= address_variables(
        [NodeAddress(e.cluster, e.name, e.host, e.placement.ports, e.tls) for e in nodes]
    )
    options = f"{declared.get('PYTEST_ADDOPTS', '')} --junitxml={shlex.quote(str(junit))}"
    return {**found, **declared, "PYTEST_ADDOPTS": options}
