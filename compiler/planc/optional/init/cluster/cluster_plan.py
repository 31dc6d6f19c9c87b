"""Printer of the plan that `planc init --nodes` writes for a replicated system.

Whatever the options do not say is the unknown name `TODO`, so the plan does not compile until the
user has described the API.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator, Sequence
from pathlib import Path
from string import Template

from planc.errors import UsageError
from planc.optional.init.cluster.cluster_client import ClusterClient
from planc.optional.init.cluster.cluster_ports import ClusterPorts
from planc.optional.init.cluster.cluster_scenarios import scenario_lines
from planc.optional.init.service.library_printer import SHELL_SYNTAX
from planc.optional.init.service.shell_lines import PROGRAM_FILE
from planc.optional.init.service.start_options import StartOptions
from planc.source.load import from_text
from planc.syntax import parse
from planc.syntax.printer import printed
from planc.syntax.printer.generated_nodes import text, verbatim
from planc.tools.format import format_source
from planc.vocabulary.data_kinds import READS_AND_WRITES, DataKind
from planc_vocabulary.limits import LOCAL_NODES

_FEWEST_NODES = 3
"""A smaller cluster has no majority while a node is cut off."""
_VALUE = re.compile(
    r"((?<!\$)\{(?:node\.|port\.|first\.|project\b|peers |if )(?:[^{}]|\{[^{}]*\})*\})"
)
"""An interpolation of the plan. Other braces, as of JSON or a shell, are literal."""
_PORT = re.compile(r"\bport\.([A-Za-z_]\w*)")
_PLAN = Template("""\
# Replace each TODO. See docs/how-to/test-a-replicated-system.md in planc's manual.
# Delete each promise that your system does not make. `planc hunt` enforces the others.
plan "The cluster stays consistent"

use "planc/incidents"

service server {
  $launch
  $ports
  ready tcp on $port within 30s
$role

  # If the other nodes join the first one, adapt these lines:
  # args once "--bootstrap" when node.index == 1
  # args once "--join {first.ip}:{port.$port}" when node.index > 1
  # start one by one

  # To promise that damage to one node's files is neither served nor spread:
  # tolerates delays, restart, crash, lose unsynced, flip bits, truncate, delete with $count down
}

cluster store {
  nodes $count of server
}

$clients

workload traffic on store {
  client kv
  clients $processes
  think 40ms
  $workload
}
$scenarios
""")
_ROLE = """\
  # Where a node reports its own state, and a condition such as: status.state == "Leader"
  {status}
  role leader when TODO"""


def cluster_plan(
    root: Path,
    options: StartOptions,
    count: int,
    data: DataKind = READS_AND_WRITES,
    client_program: str | None = None,
    fixed_ports: Sequence[str] = (),
) -> str:
    """Return the plan for `count` nodes that run the first command. Raises UsageError."""
    options.check()
    if not _FEWEST_NODES <= count <= LOCAL_NODES.most:
        raise UsageError(
            f"--nodes must be from {_FEWEST_NODES} to {LOCAL_NODES.most:g}, but is {count}",
            "write --nodes 3, or leave it out for a service with one node",
        )
    values = [each for word in options.words() for each in _VALUE.findall(word)]
    ports = ClusterPorts.of(_PORT.findall(" ".join(values)), fixed_ports)
    program = _command(_from_root(root, client_program)) if client_program else None
    client = ClusterClient.for_ports(list(ports.numbers), data, program)
    plan = _PLAN.substitute(
        launch="\n".join(_launch(root, options)),
        ports="\n".join(ports.lines(client.port, _named_files(root, options.commands[0]))),
        port=client.port,
        count=count,
        role=_ROLE.format(status=client.status) if data.has_leader else "",
        clients="\n".join(client.blocks()),
        processes=2 * count,
        workload="\n".join(data.workload),
        scenarios="\n".join(scenario_lines(client)),
    )
    if problems := parse(from_text(plan))[1]:
        raise UsageError(
            f"a value in braces is not valid: {problems[0].message}",
            'write values as in {node.ip}, {port.http} or {peers "{ip}" join ","}',
        )
    return format_source(plan)


def _launch(root: Path, options: StartOptions) -> Iterator[str]:
    yield from (f"build command {_command(each)}" for each in options.builds)
    yield from (f"setup {_command(_from_root(root, each))}" for each in options.setups)
    yield f"command {_command(_from_root(root, options.commands[0]), takes_args=True)}"
    yield from (f"env {name} = {_text(value)}" for name, value in options.variables.items())


def _from_root(root: Path, line: str) -> str:
    """Anchor the project's programs, because a node runs in its own data directory."""

    def anchored(match: re.Match[str]) -> str:
        word = match[0]
        is_program = "/" in word and match.start() == 0
        is_script = PROGRAM_FILE.fullmatch(word) and ("/" in word or (root / word).is_file())
        return f"{{project}}/{word.removeprefix('./')}" if is_program or is_script else word

    return re.sub(r"(?<!\S)[\w.][\w./-]*(?!\S)", anchored, line.strip())


def _named_files(root: Path, line: str) -> list[str]:
    """Return the project's files that a command would look for in the node's data directory."""
    arguments = _from_root(root, line).partition(" ")[2]
    words = re.findall(r"""(?<![^\s='"])[\w.][\w./-]*(?![^\s'"])""", arguments)
    paths = (Path(word) for word in words if (root / word).is_file())
    return list(dict.fromkeys(each.as_posix() for each in paths if ".." not in each.parts))


def _command(line: str, *, takes_args: bool = False) -> str:
    if not SHELL_SYNTAX.search(_VALUE.sub("", line)):
        return _text(line)
    return _text(
        shlex.join(["sh", "-c", f'{line} "$@"', "sh"] if takes_args else ["sh", "-c", line])
    )


def _text(line: str) -> str:
    parts = (verbatim(e[1:-1]) if _VALUE.fullmatch(e) else e for e in _VALUE.split(line))
    return printed(text(*parts))
