"""Generators of plans for the laws. A law needs no reference, so these may have races."""

from random import Random

from .compiled import SHOP_HEADER
from .drafts import braces
from .generator import numbered_case
from .load_drafts import FLOW_OPERATIONS, LoadDraft

CHECKS = (
    "no acknowledged write is lost",
    "history is linearizable",
    "history is read-your-writes",
    "history is monotonic-reads",
    "history is replicas-equal",
    "history is linearizable outside faults",
    "availability >= 80%",
    "error rate of read < 5%",
    "throughput > 15/s",
    "max latency < 500ms",
    "max staleness < 100ms",
    "downtime < 300ms",
    'increase of metric "errors_total" of site < 3',
    'no log line matches "Traceback"',
    "call shop.charges() has value == 0",
)
RECOVERY = "recovery after each fault"


def any_plan(random: Random) -> str:
    return numbered_case(random.getrandbits(32), 0).plan


def traffic(cluster: str) -> str:
    lines = ("client kv", "clients 4", "rate 20/s", "keys 3 uniform")
    return braces(f"workload traffic on {cluster}", *lines)


def many_checks(random: Random) -> str:
    """Return a load of reads and writes, with checks of which some add requests."""
    run = LoadDraft(random, ["faults", "faults", "refusals"], 1).run(["traffic"])
    if random.randrange(2):
        # Only the requests that planc adds can see what follows this fault.
        run = f"run traffic for 1s\n{random.choice(('pause', 'pause', 'crash'))} site for 200ms"
    checks = {*CHECKS[:2], *random.sample(CHECKS, 2)}
    lines = [f"expect {each}" for each in random.sample(sorted(checks), len(checks))]
    defect = f"catches {random.choice(('lags', 'lags', 'forgets', 'keeps'))}"
    header = SHOP_HEADER.replace(" { stress off }", random.choice(("", " { stress off }")))
    return header + "\n".join([traffic("site"), braces('scenario "checks"', defect, run, *lines)])


def near_miss(random: Random) -> str:
    """Return a plan that misses a bound by less than a busy host may add to it."""
    bound = random.choice((600, 1000, 2000))
    length = bound + random.choice((300, 500, bound))
    disturbance = random.choice((f"refuse(503, {length})", f"delay({length}, {length})"))
    call, rest = f"call shop.{disturbance}", f"{2 * length + 1000}ms"
    outage = random.choice((call, f"pause site for {length}ms", f"crash site for {length}ms"))
    run = braces(f"run visitors for {rest}", f"at 300ms {outage}")
    is_back = "call shop.browse() has code == 200 and latency < 100ms"
    flow = braces("job(v) flow", f"call browse() until code == 200 within {bound}ms")
    users = [
        braces("client jobs over http", *FLOW_OPERATIONS, 'browse() GET "/browse"', flow),
        braces("workload users on site", "client jobs", "clients 30", "rate 5/s", "mix job 100%"),
    ]
    trio = ["cluster trio { nodes 3 of shop as member }", traffic("trio")]
    minority_outage = braces(
        f"run traffic for {rest}",
        f"always majority_serves(trio, {bound}ms)",
        f"at 300ms call shop.refuse(503, {length}) on all of trio",
        f"at 400ms {random.choice(('pause', 'crash'))} member3 for {2 * length}ms",
    )
    declarations, body = random.choice(
        (
            ([], [call, f"eventually within {bound}ms {is_back}"]),
            ([], [call, braces(f"repeat until {is_back} within {bound}ms", "wait 100ms")]),
            ([], [call, f"run visitors until {is_back} within {bound}ms"]),
            ([], [run, f"expect {'downtime' if outage == call else RECOVERY} < {bound}ms"]),
            ([], [run, f"expect max latency < {bound}ms"]),
            ([], [run, f"expect {random.choice(('availability > 95%', 'goodput > 4.9/s'))}"]),
            (users, [run.replace("visitors", "users")]),
            (trio, [minority_outage]),
            (trio, [minority_outage]),
        )
    )
    return SHOP_HEADER + "\n".join([*declarations, braces('scenario "late"', *body)])
