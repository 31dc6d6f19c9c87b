"""The families again, with defects that need a condition which a load can fail to produce.

Such a defect counts as broken whether or not the run has exposed it: a pass that never provoked
the defect is the wrong verdict that these families look for.
"""

import re
from collections.abc import Iterator
from dataclasses import replace

from .families import FAMILIES
from .model import Behaviour, Family

CONDITIONS = ("overlap", "restart", "retry", "sometimes")

_ISOLATED = " ".join(FAMILIES["isolation"].expectations.keys() - {"read-uncommitted"})
_SESSIONS = "read-your-writes linearizable"
DEFECTS = {
    "upgrade": {"caches:read": "consistency"},
    "rollback": {"caches:read": "consistency"},
    "register": {"drops:write": "consistency", "caches:read": "consistency"},
    "schedules": {"drops:write": "durability"},
    "backlog": {"delays:*": "slowest"},
    "sessions": {"drops:write": _SESSIONS, "caches:read": _SESSIONS},
    "sequential": {"caches:read": "order"},
    "deletes": {"drops:delete": "consistency"},
    "replicated": {"caches:read": "staleness"},
    "windows": {"slow_after": "slow_after slow_outside", "corrupt_after": "corrupt_after"},
    "baseline": {"slow_after": "tail"},
    "set": {"drops:add": "durability total"},
    "counter": {"drops:add": "total"},
    "queue": {"drops:add": "delivery once", "repeats:add": "once"},
    "ids": {"caches:issue": "unique"},
    "lock": {"grants_twice": "exclusion", "constant_token": "fencing"},
    "lease": {"grants_twice": "exclusion"},
    "watch": {"drops:write": "complete"},
    "isolation": {"denies:txn": _ISOLATED},
    "bank": {"forgets_credits": "total"},
    "resources": {"leaks_files": "files"},
    "memory": {"leaks_much_memory": "memory"},
    "orders": {"drops:place": "exactly delivery", "repeats:place": "exactly once"},
    "stream": {"drops:publish": "loss once complete", "repeats:publish": "once"},
    "flow": {"reports_done_early": "register"},
}
"""The qualities that each defect breaks, by family. The other qualities are left out."""
WITHOUT = {
    "silence": "no response arrives, so its expectations are broken under any condition",
    "stream-edge-cases": "it has the plan of `stream`",
}
_ONLY_AFTER_RESTART = {
    "register": {"fails:*": "availability recovery"},
    "upgrade": {"fails:*": "availability"},
    "stream": {"mutes": "loss once complete"},
}
_TAILS = {
    "slowest": ["max latency after heal < 200ms"],
    "tail": ["mean latency after heal not slower than baseline by 100%"],
}
"""A median tolerates a defect in a part of the requests."""
_MEASURED = {"backlog", "baseline", "resources", "memory", "replicated"}
"""A measure does not claim anything about races, so its load need not produce any."""
_RESTARTS = ("crash n1 for 300ms", 'upgrade n1 with env VERSION = "2"')
_GATEWAY = """service gateway {
  python "gateway:main"
  env    BEHAVIOUR = "$behaviour"
  ports  http 8000, gossip 8001
}
"""


def under(family: Family, condition: str) -> Family:
    defects = DEFECTS[family.name]
    plan = family.plan.replace("  ports ", f'  env    CONDITION = "{condition}"\n  ports ', 1)
    # A rare defect shows in a register only if the key is read before it is written again.
    plan, shapes = plan.replace("keys 60 ", "keys 5 "), dict(family.shapes)
    if "keys" in shapes:
        shapes["keys"] = [
            max(shapes["keys"]) if family.name == "schedules" else min(shapes["keys"])
        ]
    if condition == "overlap" and "clients" in shapes:
        shapes["clients"] = [max(shapes["clients"])]
    if condition == "restart":
        defects = defects | _ONLY_AFTER_RESTART.get(family.name, {})
        plan = _behind_gateways(plan, is_real_time=family.backend != "sim")
        shapes["restart"] = _RESTARTS
    qualities = " ".join(defects.values()).split()
    expectations = {**family.expectations, **_TAILS}
    expectations = {name: texts for name, texts in expectations.items() if name in qualities}
    needs_exposure = condition == "overlap" and family.name in _MEASURED
    # A ratio to a baseline that is only a lower bound is inconclusive.
    needs_exposure |= condition == "retry" and family.name == "baseline"
    behaviours = {
        name: Behaviour(breaks, " ".join(expectations), provoked=not needs_exposure)
        for name, breaks in defects.items()
    }
    # A request that was turned away has no latency.
    is_unprovable = condition == "retry" and family.name in ("backlog", "baseline", "windows")
    healthy = Behaviour(unprovable=" ".join(expectations) if is_unprovable else "")
    return replace(
        family,
        name=f"{family.name}@{condition}",
        plan=plan,
        expectations=expectations,
        behaviours={"healthy": healthy, **behaviours},
        shapes={name: values for name, values in shapes.items() if _is_used(name, plan)},
    )


def _is_used(dimension: str, plan: str) -> bool:
    return re.search(rf"\$\{{?{dimension}\b", plan) is not None


def _behind_gateways(plan: str, *, is_real_time: bool) -> str:
    """Put two gateways before the service, and restart one, so that its clients move away."""
    declarations, body = plan.split('scenario "cell" {')
    run = re.search(r"run ([\w, ]+) for (\d+)s", body)
    loads, seconds = (run[1], int(run[2])) if run else ("traffic", 6)
    declarations = re.sub(
        r"cluster store \{ (.*) \}",
        lambda found: f"{_GATEWAY}cluster store {{\n nodes 2 of gateway\n {found[1]}\n}}",
        declarations,
    )
    # On real processes, the clients take a while to return to the gateway.
    length = seconds + 4 * is_real_time
    body = f"run {loads} for {length}s {{ at {seconds * 300}ms $restart }}"
    return f'{declarations}scenario "cell" {{\n  {body}\n  $expectations\n}}\n'


def conditional_families() -> Iterator[Family]:
    for name in DEFECTS:
        yield from (under(FAMILIES[name], condition) for condition in CONDITIONS)
