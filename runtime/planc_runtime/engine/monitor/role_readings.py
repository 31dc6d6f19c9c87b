"""The `role` lines behind a condition, with the values that they read from each node.

A count of leaders does not show whether the system or the plan's `role` line is wrong.
"""

import re
from collections.abc import Iterable
from typing import Any

from planc_runtime.engine.monitor.condition_observation_coverage import compared_roles
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.plan.declarations.entities import Service
from planc_runtime.plan.expressions.expr import Expr, describe
from planc_runtime.plan.expressions.value_diff import evidence_lines
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.scope import Scope


def describe_roles(
    condition: Any, asked: Iterable[tuple[str, str]], context: EvalContext, config: ScenarioConfig
) -> list[str]:
    """Describe the present state. `asked` has the clusters and roles that a sample has read."""
    readers: dict[tuple[Service, str], dict[ClusterNode, None]] = {}
    for cluster, role in (*asked, *compared_roles(condition, context.scope())):
        for node in context.view.cluster(cluster):
            if isinstance(node, ClusterNode) and node.starts:
                declared = node.service.roles
                # A node is a follower by default, if none of the declared roles applies.
                for name in [role] if role in declared else declared:
                    readers.setdefault((node.service, name), {})[node] = None
    lines = []
    for (service, role), nodes in readers.items():
        line = config.line_within(service.location, rf"role\s+{re.escape(role)}\b")
        lines.append(f"{line}  role {role} when {describe(service.roles[role])}")
        by_reading: dict[str, list[str]] = {}
        for node in nodes:
            by_reading.setdefault(_reading(node, role), []).append(node.display_name)
        lines += (f"{', '.join(names)}: {reading}" for reading, names in by_reading.items())
    return lines


def _reading(node: ClusterNode, role: str) -> str:
    if not node.known:
        return "its status is not known" if node.running else f"it is {node.state.value}"
    condition = node.service.roles[role]
    if not isinstance(condition, Expr):
        return "the line reads no value"
    scope = Scope({**node.names(), "status": node.status})
    try:
        return "; ".join(dict.fromkeys(evidence_lines(condition, scope)))
    except Missing as missing:
        return missing.message
