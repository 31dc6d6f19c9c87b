"""Printer of the plan that `planc init --nodes` writes for a replicated system.

Whatever the options do not say is the unknown name `TODO`, so the plan does not compile until the
user has described the API.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from string import Template

from planc.errors import UsageError
from planc.init.cluster.cluster_client import ClusterClient
from planc.init.cluster.cluster_ports import ClusterPorts
from planc.init.cluster.cluster_scenarios import scenario_lines
from planc.init.cluster.command_texts import NODE_VALUE, command_text, from_root, plain_text
from planc.init.cluster.shard_scenarios import Shards, shard_scenario_lines
from planc.init.service.library_printer import RESTART, SANDBOX, database_lines
from planc.init.service.start_options import StartOptions
from planc.init.service.wiring import Wiring
from planc.source.load import from_text
from planc.syntax import parse
from planc.syntax.printer import literal
from planc.tools.format import format_source
from planc.vocabulary.data_kinds import READS_AND_WRITES, DataKind
from planc_vocabulary.limits import LOCAL_NODES

_FEWEST_NODES = 3
"""A smaller cluster has no majority while a node is cut off."""
_PORT = re.compile(r"\bport\.([A-Za-z_]\w*)")
_PLAN = Template("""\
# Replace each TODO. See docs/how-to/test-a-replicated-system.md in planc's manual.
# Delete each promise that your system does not make. `planc hunt` enforces the others.
plan "The cluster stays consistent"

use "planc/incidents"
$stores

service server {
  $launch
  $ports
  ready tcp on $port within 30s
$role

  # If the other nodes join the first one, adapt these lines:
  # args once "--bootstrap" when node.index == 1
  # args once "--join {first.ip}:{port.$port}" when node.index > 1
  # start one by one
$damage
}

cluster store {
  nodes $count of server
  $depends
$forming
}

$clients

workload traffic on store {
  client kv
  clients $processes
  think $think
  $mix$keys
}
$scenarios
""")
_ROLE = """\
  # Where a node reports its own state, and a condition such as: status.state == "Leader"
  {status}
  role leader when TODO"""
_DAMAGE = """
  # To promise that damage to one node's files is neither served nor spread:
  # tolerates delays, restart, crash, lose unsynced, flip bits, truncate, delete with {} down"""
_FORMING = """\
  # If a command divides the keys among the running nodes, adapt this line:
  # after ready { exec "admin create {each of store.ip}" on n1 }"""
_MIGRATION = "migration"


def cluster_plan(
    root: Path,
    options: StartOptions,
    wiring: Wiring,
    count: int,
    data: DataKind = READS_AND_WRITES,
    client_program: str | None = None,
    fixed_ports: Sequence[str] = (),
    shards: Shards | None = None,
) -> str:
    """Return the plan for `count` nodes that run the first command. Raises UsageError."""
    options.check()
    if not _FEWEST_NODES <= count <= LOCAL_NODES.most:
        raise UsageError(
            f"--nodes must be from {_FEWEST_NODES} to {LOCAL_NODES.most:g}, but is {count}",
            "write --nodes 3, or leave it out for a service with one node",
        )
    if shards is not None:
        shards.check(data)
    values = [*NODE_VALUE.findall(word) for word in options.words()]
    ports = ClusterPorts.of(_PORT.findall(" ".join(values)), fixed_ports)
    program = command_text(from_root(root, client_program)) if client_program else None
    client = ClusterClient.for_ports(list(ports.numbers), data, program)
    client = replace(client, is_sharded=shards is not None)
    stores = [each.service for each in wiring.databases]
    # Without a store, a node runs in its data directory, so it may keep files without naming it.
    keeps_files = not stores or "{node.data}" in " ".join(values)
    migrations = [each for each in options.setups if stores and "{node." not in each]
    needed = [*stores, *[f"{_MIGRATION} completed"] * bool(migrations)]
    own = replace(options, setups=[each for each in options.setups if each not in migrations])
    files = [] if stores else _named_files(root, options.commands[0])
    if shards is None:
        keys, scenarios = data.keys, scenario_lines(client, stores, keeps_files=keeps_files)
    else:
        keys, scenarios = max(data.keys, shards.keys), shard_scenario_lines(root, client, shards)
    plan = _PLAN.substitute(
        stores="\n".join(
            (*database_lines(wiring.databases), *_migration(root, migrations, options, wiring))
        ),
        launch="\n".join(_launch(root, own, wiring)),
        ports="\n".join(ports.lines(client.port, files)),
        damage=_DAMAGE.format(count) if keeps_files else "",
        depends=f"depends on {', '.join(needed)}" if needed else "",
        think=data.think,
        port=client.port,
        count=count,
        role=_ROLE.format(status=client.status) if data.has_leader else "",
        clients="\n".join(client.blocks()),
        processes=2 * count,
        mix=f"mix {data.mix}\n" if data.mix else "",
        keys=f"keys {keys} uniform" if keys else "",
        forming=_FORMING if shards else "",
        scenarios="\n".join(scenarios),
    )
    if problems := parse(from_text(plan))[1]:
        raise UsageError(
            f"a value in braces is not valid: {problems[0].message}",
            'write values as in {node.ip}, {port.http} or {peers "{ip}" join ","}',
        )
    return format_source(plan)


def _launch(root: Path, options: StartOptions, wiring: Wiring) -> Iterator[str]:
    # A node that has lost its lease often exits, and relies on its supervisor.
    yield from (SANDBOX, RESTART) if wiring.databases else ()
    yield from (f"build command {command_text(each)}" for each in options.builds)
    yield from (f"setup {command_text(from_root(root, each))}" for each in options.setups)
    yield f"command {command_text(from_root(root, options.commands[0]), takes_args=True)}"
    yield from _variables(options, wiring)


def _variables(options: StartOptions, wiring: Wiring) -> Iterator[str]:
    yield from (f"env from {literal(each)}" for each in wiring.env_files)
    variables = {name: literal(value) for name, value in wiring.variables.items()}
    variables |= {name: plain_text(value) for name, value in options.variables.items()}
    yield from (f"env {name} = {value}" for name, value in variables.items())


def _migration(
    root: Path, commands: Sequence[str], options: StartOptions, wiring: Wiring
) -> Iterator[str]:
    """Yield a job that prepares the stores. As a `setup`, it would run on all nodes at once."""
    if not commands:
        return
    command = command_text(" && ".join(from_root(root, each) for each in commands))
    shared = {
        name: value for name, value in options.variables.items() if not NODE_VALUE.search(value)
    }
    yield from ("", f"service {_MIGRATION}_process {{", SANDBOX, "job", f"command {command}")
    yield from (*_variables(replace(options, variables=shared), wiring), "}")
    yield from ("", f"cluster {_MIGRATION} {{", f"nodes 1 of {_MIGRATION}_process as {_MIGRATION}")
    yield from (f"depends on {', '.join(each.service for each in wiring.databases)}", "}")


def _named_files(root: Path, line: str) -> list[str]:
    """Return the project's files that a command would look for in the node's data directory."""
    arguments = from_root(root, line).partition(" ")[2]
    words = re.findall(r"""(?<![^\s='"])[\w.][\w./-]*(?![^\s'"])""", arguments)
    paths = (Path(word) for word in words if (root / word).is_file())
    return list(dict.fromkeys(each.as_posix() for each in paths if ".." not in each.parts))
