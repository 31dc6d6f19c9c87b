"""The command and the output of a node that did not start."""

import shlex

from planc_runtime.engine.nodes.log_tail import beginning, excerpt, first_error
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.plan.values.excerpts import long_excerpt, redacted


def command_of(node: ClusterNode) -> str:
    """Return the command of a node's last start, with quotes that show where an argument ends.

    It is empty for a Python function, and for a program that an image or an orchestrator chooses.
    """
    if (launch := node.last_launch) is None or node.external:
        return ""
    words = launch.argv
    if words is None and (container := launch.container) is not None:
        words = (*(container.entrypoint or ()), *(container.command or ()), *launch.extra_args)
    return long_excerpt(shlex.join(map(redacted, words or ())))


def describe_start(node: ClusterNode) -> str:
    """Return the command, and both ends of the log. A usage text follows the line that matters."""
    log, command = node.save_log(), command_of(node)
    first, last = beginning(log, node.logged_before), excerpt(log)
    lines = [f"its command is: {command}"] if command else []
    error = first_error(log, node.logged_before)
    if error and not any(error in line for line in (*first, *last)):
        lines.append(f"the first error in its log: {error}")
    if first:
        lines += [f"its log is {log}; the first lines:", *_quoted(first), "the last lines:"]
    else:
        lines.append(f"its log is {log}" + ("; the last lines:" if last else ", which is empty"))
    return "\n".join([*lines, *_quoted(last)])


def describe_early_exit(node: ClusterNode) -> list[str]:
    """Return what the end of the log leaves out about a program that exited as it started."""
    if not (command := command_of(node)):
        return []
    lines = [f"the command of {node.display_name} is: {command}"]
    if first := beginning(node.save_log(), node.logged_before):
        lines += ["its output begins with:", *_quoted(first)]
    return lines


def _quoted(lines: list[str]) -> list[str]:
    return [f"    {line}" for line in lines]
