"""The scenarios of a sharded cluster's first plan: a failover, a lost shard, and moving keys.

They find a shard by one of its keys, so they fit any way of dividing the keys among the nodes.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from string import Template

from planc.errors import UsageError
from planc.init.cluster.cluster_client import ClusterClient
from planc.init.cluster.command_texts import from_root, move_text
from planc.vocabulary.data_kinds import DATA_KINDS, DataKind
from planc_vocabulary.phrases import join_words

_KEYS_PER_SHARD = 10
"""With fewer, a hash may leave a shard without any, or a migration may miss all of them."""

_SET_UP = Template("""\
# The time in which your system notices a failed node, and replaces it.
let failover_time = 20s

# Keys that the load leaves alone, so that no later write hides their loss. Each shard needs some.
let samples = ["sample-{i}" for i in 1..$keys]

steps await_shards {
  $set_up
  for key in samples {
    wait until call kv.$write(key, "start") within 30s
  }
}
""")
_FAILOVER = Template("""\
# Promise: the other nodes of a shard take over from one that has crashed, with all its writes.
scenario "a shard fails over" {
  await_shards
  let key = first(samples)
  wait until count(owners(store, key)) > 1 within 30s
  let victim = $head(owners(store, key))
  run traffic {
    at 2s {
      crash victim
      wait until call kv.$write(key, "{unique_number()}") within failover_time
      wait 3s
      start victim
      wait until ready(victim) within 30s
      wait 3s
    }
  }
  expect recovery after each fault < failover_time
  $checks
}
""")
_RESTART = Template("""\
# Promise: the data is not only in memory. With one node for each shard, none can fail over.
scenario "a shard restarts" {
  await_shards
  let shard = owners(store, first(samples))
  run traffic {
    at 2s {
      crash shard
      wait 2s
      start shard
      wait until call kv.$write(first(samples), "{unique_number()}") within 30s
      wait 3s
    }
  }
  $checks
}
""")
_CUT = Template("""\
# Promise: the other shards keep serving, even after they have noticed that one is gone.
scenario "a shard is cut off" {
  await_shards
  let lost = owners(store, first(samples))
  let homes = [{ key: key, shard: owners(store, key) } for key in samples]
  let bystanders = [home for home in homes if home.shard - lost == home.shard]
  run traffic {
    at 2s {
      isolate lost
      repeat int(failover_time / 1s) times {
        wait 1s
        for home in bystanders {
          wait until call kv.$write(home.key, "{unique_number()}") on $head(home.shard) within 2s
        }
      }
      heal lost
      wait until call kv.$write(first(samples), "{unique_number()}") within failover_time
      wait 3s
    }
  }
  $checks
}
""")
_MOVE = Template("""\
# Runs on `host`, and moves at least half of the keys of the shard `source` to `target`.
# After a crash the command runs again, so it must finish a move that was interrupted.
steps move_keys($parameters) {
  $move
}

# Promise: keys that move keep their values, even if a node on either side crashes.
scenario "keys move, and {side} crashes" for side in ["no node", "their source", "their target"] {
  await_shards
  run traffic for 2s
  let busy = distinct([request.arguments[0] for request in traffic.requests])
  let source = owners(store, first(samples))
  let keys = [key for key in busy + samples if count(owners(store, key) - source) == 0]
  let target = owners(store, first([key for key in samples if key not in keys]))
  let victim = $head(if side == "their source" then source else target)
  let host = first(store - victim)
  run traffic {
    at 1s {
      move_keys($parameters)
      wait 5s
    }
    when side != "no node" {
      # The delay makes the move last until the crash.
      at 1s slow links of victim by 100ms for 1s
      at 2s crash victim for 500ms
    }
  }
  # The checks say nothing about a move that has missed the keys of the load, or the samples.
  let moved = [key for key in keys if count(owners(store, key) - source) > 0]
  expect any(key in moved for key in busy) and any(key in moved for key in samples)
  $checks
}
""")
_LEADER_ALONE = Template("""\
Each incident of a replicated cluster also takes one shard. This one needs synchronous replication.

scenario "the leader of a shard is cut off" {
  await_shards
  run traffic {
    leader_alone(owners(store, first(samples)))
  }
  $checks
}
""")
_NO_COMMAND = "To move keys under load and faults, fill in your command, and uncomment these lines."


@dataclass(frozen=True)
class Shards:
    count: int
    nodes: int
    move: str | None
    """The command that moves keys, as the user has typed it."""

    @property
    def keys(self) -> int:
        return _KEYS_PER_SHARD * self.count

    def check(self, data: DataKind) -> None:
        """Raise UsageError unless the scenarios can test these shards with this kind of data."""
        if not 2 <= self.count <= self.nodes:
            raise UsageError(
                f"--shards must be from 2 to the number of --nodes, but is {self.count}",
                "write --nodes 6 --shards 3 for three shards with two nodes each",
            )
        if data.keyed_write is None:
            kinds = [name for name, each in DATA_KINDS.items() if each.keyed_write]
            raise UsageError(
                "--shards needs a kind of --data in which each write changes one key",
                f"leave out --data, or write {join_words(kinds, 'or')}",
            )


def shard_scenario_lines(root: Path, client: ClusterClient, shards: Shards) -> Iterator[str]:
    data = client.data
    leaders = [f"wait until count(leaders(store)) == {shards.count} within 30s"]
    head = "leader" if data.has_leader else "first"
    line = "{source.ip} {target.ip}" if shards.move is None else shards.move
    command = move_text(from_root(root, line), head)
    if shards.move is None:
        command = command.replace('"', '"{TODO} ', 1)
    move = f"wait until exec {command} on host timeout 5min within 10min"
    # `planc lint` reports a parameter that the command does not use.
    uses = {"keys": "{key}" in line, "source": "(source)" in command, "target": "{target." in line}
    values = {
        "keys": shards.keys,
        "set_up": "\n  ".join([*leaders * data.has_leader, *client.set_up]),
        "write": data.keyed_write,
        "head": head,
        "checks": "\n  ".join(data.checks),
        "move": f"for key in keys {{\n{move}\n}}" if uses["keys"] else move,
        "parameters": ", ".join([*(name for name, is_used in uses.items() if is_used), "host"]),
    }
    has_replicas = shards.nodes > shards.count
    yield ""
    for part in (_SET_UP, _FAILOVER if has_replicas else _RESTART, _CUT):
        yield part.substitute(values)
    moving = _MOVE.substitute(values)
    yield moving if shards.move else _commented(f"{_NO_COMMAND}\n\n{moving}")
    if has_replicas and data.has_leader:
        yield _commented(_LEADER_ALONE.substitute(values))


def _commented(text: str) -> str:
    return "".join(f"# {line}".rstrip() + "\n" for line in text.splitlines())
