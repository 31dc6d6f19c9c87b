"""Invariants across services: orders that must be shipped, and prices that a cache must follow."""

from ..model import Behaviour, Family
from .plans import plan

CLIENT = """place(v) POST "/place" json { value: v } returns json.value
  shipments() GET "/shipments" returns json.value
  listing() GET "/listing" returns without(json.value, "link")
  reprice(k, v) PUT "/set/{k}" json { value: v }
  cached(k) GET "/cached/{k}" returns json.value
  stored(k) GET "/stored/{k}" returns json.value"""
WORKLOAD = "$loop\n keys 3 uniform\n mix place 60%, reprice 20%, cached 20%"


def _appears(times):
    return f"every acknowledged api.place appears {times} in call api.shipments() within 2s"


# A defect that the first poll of the table triggers is in the table when the other checks begin.
ORDERS = Family(
    "orders",
    plan("orders", CLIENT, WORKLOAD, "run traffic for 4s { at $at crash n1 for 300ms }"),
    expectations={
        "exactly": [_appears("exactly once")],
        "delivery": [_appears("at least once")],
        "once": [_appears("at most once")],
        "listing": ["call api.listing() agrees with call api.shipments() within 2s"],
        "cache": [
            "call api.cached(k) agrees with call api.stored(k) for each api.reprice within 1s"
        ],
    },
    behaviours={
        "healthy": Behaviour(),
        "loses_data": Behaviour(breaks="exactly delivery"),
        "drops_writes": Behaviour(breaks="exactly delivery"),
        "deletes_late": Behaviour(breaks="exactly delivery"),
        "applies_twice": Behaviour(breaks="exactly once"),
        "repeats_unknown": Behaviour(breaks="exactly once"),
        "duplicates_late": Behaviour(breaks="exactly once"),
        "ships_refused": Behaviour(breaks="exactly delivery once"),
        "omits_rows": Behaviour(breaks="listing"),
        "stale_cache": Behaviour(breaks="cache"),
    },
    shapes={"at": ("1s", "2s"), "loop": ("clients 10\n rate 25/s", "clients 2\n think 80ms")},
)

FAMILIES = (ORDERS,)
