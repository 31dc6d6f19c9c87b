"""Edits that look stricter, each with the system whose defect it hides.

A random edit rarely meets such a system, so these draw the plan and its edit together.
"""

from collections.abc import Callable
from dataclasses import replace
from random import Random

from tests.acceptance.laws import systems
from tests.acceptance.laws.case import Case, Defect

type Versions = tuple[Case, Case]

_QUIRKY = replace(
    systems.REGISTER,
    service="quirky:Quirky",
    client=(
        *systems.REGISTER.client,
        'rows() GET "/rows" returns json.value',
        'label() GET "/label" returns json.value',
    ),
)
_STATUS = 'status GET "/status" on http returns json.value'
_SOON_READY = "eventually within 300ms ready(n1)"
_WRITE = 'call api.write("kept", "1") on store'
_READ = 'expect call api.read("kept") on store has value == "1"'


def _quirky(rng: Random, behaviour: str, *lines: str, nodes: int = 1) -> Case:
    system, seed = replace(_QUIRKY, nodes=nodes), rng.randrange(1000)
    return Case(system, behaviour=behaviour, after=lines, seed=seed, problem=behaviour)


def _without_load(case: Case) -> Case:
    return replace(case, run="")


def higher_rate(rng: Random) -> Versions:
    """The service is slow after a pause, which a busy load does not leave."""
    case = _quirky(rng, "cools_down", "expect max latency < 200ms")
    run = "run traffic for 2s at {}/s"
    return replace(case, run=run.format(3)), replace(case, run=run.format(rng.choice((50, 80))))


def more_faults(rng: Random) -> Versions:
    """One node gets slow with age, so a new fault or a further victim cures it."""
    case = _quirky(rng, "wears_out", "expect max latency after 3s < 200ms", nodes=3)
    fault = f"at 2s {rng.choice(('crash', 'stop'))} {{}} for 200ms"
    old, new = rng.choice((((), "n2"), ((fault.format("n1"),), "n1, n2")))
    return replace(case, faults=old), replace(case, faults=(fault.format(new),))


def status_read(rng: Random) -> Versions:
    """A write becomes visible while a line waits for a slow status."""
    case = replace(_without_load(_quirky(rng, "lags")), service_lines=(_STATUS,))
    status = "expect n1.status.up == true"
    old, new = rng.choice(
        (
            ((_READ,), (status, _READ)),
            ((_READ,), ("let state = n1.status", _READ)),
            ((_READ,), ("let it = { node: n1 }", "expect it.node.status.up == true", _READ)),
            ((_READ, status), (status, _READ)),
        )
    )
    return replace(case, after=(_WRITE, *old)), replace(case, after=(_WRITE, *new))


def status_of_a_start(rng: Random) -> Versions:
    """A stricter condition reads the status of a node, and so waits until that node is ready."""
    case = replace(_without_load(_quirky(rng, "starts_slowly")), service_lines=(_STATUS,))
    old, new = (
        ("restart n1", f"expect n1.running{more}", _SOON_READY)
        for more in ("", " and n1.status.up == true")
    )
    return replace(case, after=old), replace(case, after=new)


def fewer_fields(rng: Random) -> Versions:
    """A field is missing or has the wrong type, and the stricter condition does not read it."""
    case = _without_load(_quirky(rng, rng.choice(("omits_field", "mistypes_field"))))
    paid = "expect all(r.paid == true for r in rows{})"
    old, new = rng.choice(
        (
            (paid.format(' if r.kind == "a"'), paid.format("")),
            ("expect rows[-1].size > 0 or len(rows) > 0", "expect len(rows) > 0"),
            (f"when rows[-1].size > 0 {{ {paid.format('')} }}", paid.format("")),
        )
    )
    fetch = "let rows = call api.rows() on store"
    return replace(case, after=(fetch, old)), replace(case, after=(fetch, new))


def more_time_to_recover(rng: Random) -> Versions:
    """Writes fail for a little longer than planc waits for them after the last line."""
    case = replace(_quirky(rng, "jams", "expect n1.running"), seconds=2)
    if rng.random() < 0.7:
        defect = Defect("500", "write", since="restart", until=140)
        case = replace(case, behaviour="healthy", defect=defect, problem="late recovery")
        case = replace(case, faults=("at 1s crash n1 for 200ms",))
    lines = "stays for 30s n1.running", 'expect http GET "{url(n1, http)}/report" timeout 1min'
    return case, rng.choice((replace(case, seconds=30), *map(case.checking, lines)))


def other_pattern(rng: Random) -> Versions:
    """The two patterns differ only on strings that no short list of samples has."""
    case = _without_load(_quirky(rng, "healthy"))
    patterns = rng.choice((("^[^x]+$", "^[^y]+$"), ("^.{{1,50}}$", "^.{{1,500}}$")))
    old, new = (f'expect call api.label() on store has value matches "{e}"' for e in patterns)
    return case.checking(old), case.checking(new)


def deadline_of_a_start(rng: Random) -> Versions:
    """The node is not ready at once, and a `within` waits until it is."""
    case = _without_load(_quirky(rng, "starts_slowly"))
    start = rng.choice(("restart n1", "crash n1 for 200ms"))
    old, new = (start, _SOON_READY), (f"within 10s {{ {start} }}", _SOON_READY)
    return replace(case, after=old), replace(case, after=new)


def first_check(rng: Random) -> Versions:
    """The node dies of many keys, and the stress run that a check brings uses few of them."""
    case = replace(_quirky(rng, "fills_up"), keys=10_000, seconds=20)
    return case, case.checking(rng.choice(("expect n1.running", "expect history is linearizable")))


KINDS: tuple[Callable[[Random], Versions], ...] = (
    higher_rate,
    more_faults,
    status_read,
    status_of_a_start,
    fewer_fields,
    more_time_to_recover,
    other_pattern,
    deadline_of_a_start,
    first_check,
)
