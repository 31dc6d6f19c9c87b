"""The check that a pod has room for agents, whose memory counts against the pod's limit.

An ephemeral container has no limit of its own. When the pod reaches its limit, the kernel kills the
largest process, which is the server.
"""

import asyncio
import re
from collections.abc import Collection
from contextlib import suppress

from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.errors import ApiError
from planc_runtime.kubernetes_api.resources import POD_METRICS, Object

MIB = 1 << 20
AGENT_MEMORY = 12 * MIB
"""The room for one agent: its own memory, the code that it runs, and the start of its container."""
_UNMEASURED_SHARE = 0.1
"""The share of its limit that agents may take in a pod whose use is unknown."""
_FILES = (
    "/sys/fs/cgroup/memory.current",
    "/sys/fs/cgroup/memory/memory.usage_in_bytes",
    "/sys/fs/cgroup/memory.stat",
    "/sys/fs/cgroup/memory/memory.stat",
)
"""The files of cgroup v2 and v1. `cat` skips those of the other version."""
_RECLAIMABLE = ("active_file", "inactive_file", "slab_reclaimable")
_READ_TIMEOUT = 20.0
_QUANTITY = re.compile(r"(.*?)([KMGTPE]i|[mkMGTPE])?")


def bytes_of(quantity: object) -> int:
    """Convert a quantity of the API, such as `64Mi`, `1G` or `129e6`. Raises ValueError."""
    match = _QUANTITY.fullmatch(str(quantity))
    number, suffix = match.groups("") if match else ("", "")
    power = {"": 0, "m": -1}.get(suffix[:1], "KMGTPE".find(suffix[:1].upper()) + 1)
    return round(float(number) * (1024.0 if suffix.endswith("i") else 1000.0) ** power)


def lasting_containers(spec: Object) -> list[Object]:
    """Return the containers of a pod's spec that keep running, including native sidecars."""
    sidecars = (e for e in spec.get("initContainers") or () if e.get("restartPolicy") == "Always")
    return [*spec.get("containers", ()), *sidecars]


def memory_limit(spec: Object) -> int | None:
    """Return the limit that kubelet gives a pod. It has none if one of its containers has none."""

    def limit_of(part: Object) -> int:
        return bytes_of(((part.get("resources") or {}).get("limits") or {}).get("memory", 0))

    lasting = list(map(limit_of, lasting_containers(spec)))
    initial = list(map(limit_of, spec.get("initContainers") or ()))
    of_containers = max([sum(lasting), *initial]) if all(lasting + initial) else 0
    return limit_of(spec) or of_containers or None


async def memory_in_use(client: Client, pod: Object) -> int | None:
    """Return what the containers of a pod use, without their caches, or None if it is unknown."""
    name, containers = pod["metadata"]["name"], lasting_containers(pod["spec"])
    with suppress(ApiError, TimeoutError, ValueError):
        async with asyncio.timeout(_READ_TIMEOUT):
            results = [await client.run(name, e["name"], ("cat", *_FILES)) for e in containers]
        return sum(_unreclaimable(each.stdout.decode()) for each in results)
    with suppress(ApiError):
        # An image may have no `cat`. This figure is older, and includes the active cache.
        measured = (await client.get(POD_METRICS, name))["containers"]
        own = [each for each in measured if each["name"] in {e["name"] for e in containers}]
        return sum(bytes_of(each["usage"]["memory"]) for each in own) or None
    return None


def _unreclaimable(text: str) -> int:
    """Evaluate the content of `_FILES`. Raises ValueError if the first line is no number."""
    total, _, rest = text.partition("\n")
    counters = dict(line.split(" ", 1) for line in rest.splitlines())
    return int(total) - sum(int(counters.get(name, 0)) for name in _RECLAIMABLE)


async def require_headroom(client: Client, pod: Object, agents: Collection[str]) -> None:
    """Raise CannotRun unless a running pod has room for these kinds of agent."""
    limit, name = memory_limit(pod["spec"]), pod["metadata"]["name"]
    if limit is None or not agents:
        return
    used, needed = await memory_in_use(client, pod), AGENT_MEMORY * len(agents)
    if used is None and needed > limit * _UNMEASURED_SHARE:
        raise CannotRun(
            f"planc cannot tell how much of its memory limit of {_mib(limit)} pod {name} uses, "
            f"and {_need(agents)}",
            help="install the metrics server, or use an image that has `cat`, or raise the limit "
            f"to {_mib(needed / _UNMEASURED_SHARE)}",
        )
    if used is not None and used + needed > limit:
        problem = f"pod {name} uses {_mib(used)} of its memory limit of {_mib(limit)}"
        raise _no_room(problem, agents)


def require_limit_above_agents(spec: Object, owner: str, agents: Collection[str]) -> None:
    """Raise CannotRun if the agents would not even fit into an empty pod with this spec."""
    if (limit := memory_limit(spec)) is not None and limit <= AGENT_MEMORY * len(agents):
        raise _no_room(f"the pods of {owner} have a memory limit of {_mib(limit)}", agents)


def describe_room(spec: Object, owner: str, agents: Collection[str]) -> str:
    """State the condition under which pods with this spec will have room for agents."""
    limit = memory_limit(spec) or 0
    return (
        f"whether the pods of {owner} use at most {_mib(limit - AGENT_MEMORY * len(agents))} of "
        f"their memory limit of {_mib(limit)}, because {_need(agents)}"
    )


def _no_room(problem: str, agents: Collection[str]) -> CannotRun:
    return CannotRun(
        f"{problem}, and {_need(agents)}",
        help=f"raise the limit by {_mib(AGENT_MEMORY * len(agents))} for the test, or use faults "
        "that need no agent: `delete pod of`, `evict`, `drain node of` and `roll out`",
    )


def _need(agents: Collection[str]) -> str:
    kinds = " and ".join(sorted(agents))
    return f"the {kinds} faults need {_mib(AGENT_MEMORY * len(agents))} for planc's agents"


def _mib(size: float) -> str:
    return f"{size / MIB:.0f} MiB"
