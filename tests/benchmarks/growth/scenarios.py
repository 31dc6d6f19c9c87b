"""The rows that run a scenario on the simulator, one for each kind of check."""

from collections.abc import Mapping
from random import Random
from string import Template

from tests.benchmarks.growth.measurement import Generator, Row
from tests.benchmarks.growth.system import scenario, system

_RUN = "run -n 1 --seed {seed} plans/main.plan"
_MOCK = """
mock billing {
  POST "/charges" -> 200 json { paid: true }
}
"""
_CHARGE = 'http POST "{billing.url}/charges" json { id: i }'


def _project(body: str, declarations: str = "", header: str = "", **settings: int) -> Generator:
    """Return the generator of a plan in which `$size`, and a setting of 0, stand for the size."""

    def files(size: int, rng: Random) -> Mapping[str, str]:
        text = "".join(
            (
                f'plan "A store" {header}\n',
                system(rng, **{name: value or size for name, value in settings.items()}),
                declarations,
                scenario("it works", f"stress off\n{body.strip()}"),
            )
        )
        listed = str(list(range(size))) if "$numbers" in text else ""
        return {"plans/main.plan": Template(text).substitute(size=size, numbers=listed)}

    return files


def _run(name: str, size: int, unit: str, files: Generator) -> Row:
    return Row(f"run-{name}", size, unit, files, _RUN)


def _of_orders(name: str, size: int, body: str) -> Row:
    start = "let orders = call shop.orders()\nlet again = call shop.orders()"
    return _run(name, size, "records", _project(f"{start}\n{body.strip()}", orders=0))


_DISTINCT = """
expect count(distinct(orders + again)) == $size
expect sorted(orders by id) == sorted(again by id) and same(orders, again)
expect sum(orders.price) >= max(orders.price)
"""
_SEARCHES = """
expect all(orders.id in again.id)
expect all(order in again for order in orders)
let lost = [order for order in orders if order.id + $size in [each.id for each in again]]
expect count(lost) == 0
"""
_GROUPS = """
let names = distinct(orders.owner)
let counts = { name: count([o for o in orders if o.owner == name]) for name in names }
expect sum(counts.values()) == $size and all(order.owner in counts for order in orders)
expect all(sum(each.id == order.id for each in again) == 1 for order in orders)
expect all(any(each.id == order.id for each in again) for order in orders)
"""
_LOOP = """
let seen = []
for order in orders {
  expect again contains { id: order.id }
  when order.id not in seen { set seen = seen + [order.id] }
}
"""
_CALLS = """
for i in 1..$size {
  call kv.write("key{i}", i)
  let stored = call kv.read("key{i}")
  expect stored == i
}
"""
_WATCHED_LOG = """
run traffic for $size * 1s at 10/s {
  always not (log(n1) contains "PANIC")
  never log(stores) matches "ERROR\\\\s+\\\\w+"
}
"""
_SEARCHED_LOG = """
run traffic for $size * 1s at 10/s
expect no log line matches "PANIC"
expect count(captures(log(n1), "(PUT|GET) ")) > 0
"""
_COUNTED_REQUESTS = f"""
for i in 1..$size {{
  {_CHARGE}
  expect count(billing.requests) == i
}}
"""
_WATCHED_MOCK = f"""
always all(billing.requests.method == "POST")
never count([r for r in billing.requests if r.code == 500]) > 0
never billing.requests contains {{ path: "/refunds" }}
for i in 1..$size {{
  {_CHARGE}
  wait 10ms
}}
"""
_WATCHED_LOAD = """
run traffic for $size * 1s {
  always all(r.outcome != "fail" for r in traffic.requests)
  always p99 latency < 1s
}
"""
_WATCHED_FIELDS = """
run traffic for $size * 1s {
  always all(traffic.requests.outcome != "fail")
  never "fail" in traffic.requests.outcome
}
"""
_PROGRESS = """
run traffic for $size * 1s {
  at 0s {
    wait until count(traffic.requests) >= 50 * $size within $size * 1s
    mark "halfway"
  }
}
"""
_CHECKED_CALLS = """
call kv.write("a", 1)
for i in 1..$size { expect call kv.read("a") has value == 1 }
"""
_WAITS = """
for i in 1..$size {
  call kv.write("a", i)
  wait until call kv.read("a") has value == i within 1s
}
"""
_COMPREHENSIONS = """
expect count([order.price * 2 for order in orders if order.id % 2 == 0]) <= $size
expect count({ order.id: order.owner for order in orders }) == $size
"""
_PYTHON_FORMS = """
let ids = { order.id for order in orders }
expect count(ids | ids) == count(ids & ids) and count(ids ^ ids) == 0
expect count([0, *orders.id]) == $size + 1
expect count([{ **order, name: "{order.id:05}" } for order in orders]) == $size
"""
_ASSIGNMENTS = """
let prices = {}
let low, high = [0, 1]
for order in orders {
  set prices[order.id] = order.price
  set low, high = high, low
}
expect count(prices) == $size and low + high == 1
"""
_GENERATED = """
for text in $size values like { type: "string" } {
  call kv.write("a", text)
}
"""
_MEASURES = """
run traffic for $size * 1s
let usual = throughput before 1s
expect throughput after 1s >= 50% * usual and p99 latency of read < 1s
expect availability >= 99%
expect max staleness < 1s
expect all(r.latency < 1s for r in traffic.requests if r.outcome == "ok")
"""
_PROPERTIES = """
run traffic for $size * 1s
expect history is linearizable
expect history is read-your-writes
expect no acknowledged write is lost
"""
_FAULTS = """
run traffic for $size * 3s + 9s at 20/s {
  for i in 1..$size {
    at i * 3s crash any 1 of stores for 500ms
  }
}
expect recovery after each fault < 5s
expect downtime < $size * 2s
"""
_FLOWS = """
run shop for $size * 1s at 20/s with mix update 100%
expect availability >= 99%
"""
_APPEARS = """
run shop for $size * 1s at 100/s with mix note 100%
expect every acknowledged shop.note by v appears exactly once in call shop.notes() within 1s
"""
_TOGETHER = """
repeat $size times together {
  expect call kv.read("a") has value == none
}
"""
_ONE_CALL = 'call kv.write("a", level)\nexpect call kv.read("a") has value == level'
_HUNTED = """
run traffic for 3s at 20/s
expect availability >= 0%
"""
_CONFIGURED = _project(_ONE_CALL, header="for level in $numbers")

ROWS = (
    _run("calls", 150, "rounds", _project(_CALLS)),
    _run("checked-calls", 500, "rounds", _project(_CHECKED_CALLS)),
    _run("waits", 150, "rounds", _project(_WAITS)),
    _run("generated", 50, "values", _project(_GENERATED)),
    _run("together", 150, "rounds", _project(_TOGETHER)),
    _run("configurations", 6, "configurations", _CONFIGURED),
    _of_orders("distinct", 4000, _DISTINCT),
    _of_orders("in", 2000, _SEARCHES),
    _of_orders("groups", 1000, _GROUPS),
    _of_orders("loop", 120, _LOOP),
    _of_orders("comprehensions", 5000, _COMPREHENSIONS),
    _of_orders("python-forms", 2000, _PYTHON_FORMS),
    _of_orders("assignments", 200, _ASSIGNMENTS),
    _run("log", 15, "s", _project(_SEARCHED_LOG, log_lines=100)),
    _run("watched-log", 10, "s", _project(_WATCHED_LOG, log_lines=100)),
    _run("mock", 200, "requests", _project(_COUNTED_REQUESTS, _MOCK)),
    _run("watched-mock", 150, "requests", _project(_WATCHED_MOCK, _MOCK)),
    _run("watched-load", 4, "s", _project(_WATCHED_LOAD)),
    _run("watched-fields", 4, "s", _project(_WATCHED_FIELDS)),
    _run("progress", 4, "s", _project(_PROGRESS)),
    _run("measures", 20, "s", _project(_MEASURES)),
    _run("properties", 20, "s", _project(_PROPERTIES)),
    _run("faults", 30, "faults", _project(_FAULTS, nodes=3)),
    _run("flows", 20, "s", _project(_FLOWS)),
    _run("appears", 10, "s", _project(_APPEARS)),
    Row("recheck", 20, "s", _project(_PROPERTIES), "recheck {scenario}", preparation=_RUN),
    Row("gaps", 2, "configurations", _CONFIGURED, "gaps", preparation=f"{_RUN} --coverage"),
    Row("mutate", 2, "s", _project(_PROPERTIES), "mutate --controls plans/main.plan", (0, 1)),
    Row("hunt", 3, "runs", _project(_HUNTED), "hunt --runs {size} --seed {seed} plans/main.plan"),
)
