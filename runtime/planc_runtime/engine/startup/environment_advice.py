"""Advice for a `python` service that imports a package which only the project's environment has."""

import re
from collections.abc import Iterable
from pathlib import Path

from planc_host.program_lookup import import_advice
from planc_host.project_environment import separate
from planc_runtime.engine.nodes.log_tail import last_lines
from planc_runtime.engine.nodes.node import ClusterNode

_FAILED_IMPORT = re.compile(
    r"(?:No module named|there is no module|cannot import name '\w+' from) '(\w+)"
)
"""A node's log is the only trace of an error in its process."""
_SEARCHED_LINES = 200


def environment_advice(nodes: Iterable[ClusterNode], root: Path) -> list[str]:
    """Return a line for each such package."""
    in_planc = [each for each in nodes if each.starts and each.launch and each.launch.entry]
    if not in_planc or separate(root) is None:
        return []
    lines = (line for each in in_planc for line in last_lines(each.save_log(), _SEARCHED_LINES))
    modules = dict.fromkeys(name for line in lines for name in _FAILED_IMPORT.findall(line))
    return [f"help: {advice}" for each in modules if (advice := import_advice(each, root))]
