"""Generator of drafts for shop.plan: loads, their faults, flows, measures and parts.

A load sends a request at each even tick, and all else on its timeline begins and ends at an odd
one. The reference therefore knows the outcome of each request, and a few requests are enough.
"""

from random import Random

from .compiled import SHOP_HEADER
from .drafts import Draft, Place, braces

STATEMENTS = {
    "refusals": ("measured_load", "measured_load"),
    "delays": ("measured_load", "slow_call"),
    "faults": ("measured_load", "measured_load"),
    "several-runs": ("load", "load", "measure", "rounds_of_a_load", "shared_load", "marked_loads"),
    "measures-as-values": ("load", "measure_as_a_value", "measure_as_a_value", "measure"),
    "measured-parts": ("load_in_a_part", "load_in_a_part", "load_in_a_part", "measure_in_a_part"),
    "histories": ("checked_writes", "checked_writes"),
    "flows": ("flow", "flow", "flow"),
    "metrics": ("counted_errors", "counted_errors"),
    "idle-lines": ("lost_answer", "worker"),
}
"""The methods of `LoadDraft` that each topic adds."""
OPERATIONS = {"visitors": "browse", "buyers": "item", "writers": "write"}
FLOW_OPERATIONS = (
    "timeout 1s",
    'submit(v) POST "/submit/{v}"',
    'state(v) GET "/state/{v}" returns json',
    'save(v) POST "/save/{v}"',
    'find(v) GET "/find/{v}" returns json',
    'erase(v) POST "/erase/{v}"',
)
MOST_RUNS = 3


class LoadDraft(Draft):
    STATEMENTS = STATEMENTS

    def __init__(self, random: Random, topics: list[str], pace: int) -> None:
        super().__init__(random, topics[:4], pace)
        self.kinds = [kind for topic in self.topics for kind in STATEMENTS[topic]]
        self.operations: dict[str, str] = {}
        """The operation of each workload that has run."""
        self.defects: list[str] = []
        """The defects that the plan may notice."""
        self.runs, self.has_fault = 0, False

    def plan(self) -> str:
        body = []
        for _ in range(self.choice((1, 1, 2, 2, 3))):
            if self.runs < MOST_RUNS:
                body += getattr(self, self.choice(self.kinds))(Place()) or self.measured_load(
                    Place()
                )
        scenario = braces('scenario "generated"', *body)
        return SHOP_HEADER + "\n".join([*self.declarations, scenario]) + "\n"

    def defect(self) -> str:
        return self.choice(self.defects or ["keeps"])

    # --- runs ---

    def run(self, workloads: list[str], topics: list[str] | None = None) -> str:
        """Return a `run` with up to two disturbances, each of which meets a request."""
        self.runs += 1
        self.operations |= {name: OPERATIONS.get(name, "job") for name in workloads}
        kinds = [each for each in topics or self.topics if each in ("refusals", "delays", "faults")]
        lines, tick = [], self.choice((1, 3))
        for _ in range(self.choice((0, 1, 1, 1, 2))):
            length = self.choice((2, 2, 4, 6, 12) if self.chance(30) else (2, 4))
            kind = self.choice(kinds or ["refusals"])
            lines.append(f"at {self.ticks(tick)} {getattr(self, kind)(length, workloads)}")
            tick += length + 2
        if "faults" in kinds and self.chance(10):
            lines.append(f"at {self.ticks(tick)} {self.choice(('crash', 'pause'))} web")
            tick, self.has_fault = tick + 2, True
        head = f"run {', '.join(workloads)} for {self.ticks(tick + self.choice((1, 1, 3)))}"
        head += " with timeout 700ms" * (tick % 3 == 0)
        return braces(head, *lines) if lines else head

    def refusals(self, length: int, workloads: list[str]) -> str:
        codes = (503, 500, 429, 403, 409)
        if {"visitors", "buyers"}.issuperset(workloads):
            codes += (404, 404, 410)
        return f"call shop.refuse({self.choice(codes)}, {100 * length})"

    def delays(self, length: int, workloads: list[str]) -> str:
        return f"call shop.delay({self.choice((200, 200, 400, 1200))}, {100 * length})"

    def faults(self, length: int, workloads: list[str]) -> str:
        self.has_fault = True
        kind = self.choice(("crash", "crash", "stop", "restart", "pause", "pause"))
        if kind != "pause":
            self.defects.append("locks")
        return f"{kind} web for {self.ticks(length)}"

    def load(self, place):
        return [self.run(self.random.sample(("visitors", "buyers"), 2 if self.chance(20) else 1))]

    def measured_load(self, place):
        return [*self.load(place), *self.measure(place)]

    def rounds_of_a_load(self, place):
        self.runs += 1
        body = self.measured_load(place) if self.chance(60) else self.load(place)
        return [braces(self.choice(("repeat 2 times", f"for {self.name()} in 1..2")), *body)]

    def shared_load(self, place):
        name = self.name("part")
        body = self.measure(place) if self.operations else self.measured_load(place)
        self.declarations.append(braces(f"steps {name}", *body))
        return [name, *self.load(place), name]

    def marked_loads(self, place):
        first, last = f'"{self.name("mark")}"', f'"{self.name("mark")}"'
        lines = [f"mark {first}", *self.measured_load(place), *self.load(place), f"mark {last}"]
        return [*lines, f"expect ‹{self.share()} between {first} and {last}›"]

    def load_in_a_part(self, place):
        kinds = ["load", "measured_load", "measured_load"]
        kinds += [each for each in ("flow", "checked_writes") if each in self.kinds]
        body = getattr(self, self.choice(kinds))(place) or self.measured_load(place)
        return [braces(f'steps "{self.name("title")}"', *body)]

    def measure_in_a_part(self, place):
        if not self.operations:
            return None
        return [braces(f'steps "{self.name("title")}"', *self.measure(place))]

    # --- measures ---

    def share(self) -> str:
        return self.choice(("availability", "error rate"))

    def measure(self, place):
        if not self.operations:
            return None
        return [f"expect ‹{self.measured()}›" for _ in range(self.random.randint(1, 3))]

    def measure_as_a_value(self, place):
        if not self.operations:
            return None
        name, lines = self.name("share"), self.load(place)
        value = f"{self.share()}{self.choice(('', ' on site', ' after 0s'))}"
        check = f"expect «{self.choice((name, f'{name} * 2', f'{name} + {self.share()}'))} >= 100%»"
        return [f"let {name} = {value}", *lines, check]

    def measured(self) -> str:
        if self.chance(15):
            return self.choice(("downtime", "recovery after each fault")[: 1 + self.has_fault])
        is_rate = self.chance(15)
        if is_rate:
            text = self.choice(("throughput", "goodput"))
        else:
            text = self.choice(("max latency", "mean latency")) if self.chance(25) else self.share()
        workload, operation = self.choice(list(self.operations.items()))
        text += self.choice(("", "", "", f" of {operation}", f" on {workload}"))
        if self.has_fault and not is_rate and self.chance(50):
            windows = ("during faults", "outside faults", "before faults", "after heal")
            text += f" {self.choice(windows)}"
        return text

    def counted_errors(self, place):
        lines = [self.run(["visitors"], ["refusals", "refusals", "faults"])]
        if self.chance(50):
            lines.append(self.run(["visitors"], ["faults"]))
        return [*lines, 'expect ‹increase of metric "errors_total" of site›']

    def slow_call(self, place):
        name = self.name("reply")
        field = self.choice(("rows", "value.rows", "value.latency"))
        check = f"expect «{name}.latency > 200ms»"
        return [f"let {name} = call shop.report()", check, f"expect «{name}.{field}»"]

    # --- histories ---

    def checked_writes(self, place):
        if "writers" in self.operations:
            return None
        self.defects += ["forgets", "lags", "lags"] * 2
        run = self.run(["writers"], ["faults", "faults", "refusals"])
        checks = ["expect no acknowledged write is lost"]
        checks += ["expect history of writers is linearizable"] * self.chance(70)
        checks += self.measure(place)[:1] * self.chance(30)
        return [run, *self.random.sample(checks, len(checks))]

    # --- flows ---

    def flow(self, place):
        if "users" in self.operations:
            return None
        steps = self.choice((self.polled_job, self.polled_job, self.job_loop, self.saved_item))()
        operations = (*FLOW_OPERATIONS, braces("job(v) flow", *steps))
        self.declarations += [
            braces("client jobs over http on port http", *operations),
            braces(
                "workload users on site", "client jobs", "clients 10", "rate 5/s", "mix job 100%"
            ),
        ]
        kinds = [each for each in self.topics if each == "faults"] + ["refusals"]
        return [self.run(["users"], kinds), *self.measure(place)[:1] * self.chance(40)]

    def polled_job(self) -> list[str]:
        self.defects += ["abandons", "dawdles"] * 2
        within = self.ticks(self.choice((4, 4, 6)))
        field = self.choice(("json.done", "value.done"))
        poll = f"call state(v) until {field} == true every {self.ticks(2)} within {within}"
        if self.chance(25):
            check = f"eventually within {within} call state(v) has {field} == true"
            return ["call submit(v)", check]
        if self.chance(50):
            return ["call submit(v)", poll]
        return [
            "call submit(v)",
            f"let found = {poll}",
            f"expect «found.{self.choice(('done', 'value.done'))}»",
        ]

    def job_loop(self) -> list[str]:
        self.defects += ["abandons", "dawdles"] * 2
        loop = braces(
            f"repeat until is_done within {self.ticks(self.choice((3, 5)))}",
            f"wait {self.ticks(2)}",
            "let found = call state(v)",
            "set is_done = found.done",
            "set rounds = rounds + 1",
        )
        steps = ["call submit(v)", "let is_done = false", "let rounds = 0", loop]
        return steps + ["expect «rounds»"] * self.chance(50)

    def saved_item(self) -> list[str]:
        self.defects += ["keeps"] * 2
        head = self.choice(("repeat 2 times", "for round in 1..2", "when saved == 0", "within 5s"))
        steps = ["let saved = 0", braces(head, "call save(v)", "set saved = saved + 1")]
        ends = (
            ["let found = call find(v)", "expect «[found == v, saved > 1]»"],
            ["call erase(v)", "expect call find(v) has «code»"],
            ["call erase(v)", f"stays for {self.ticks(1)} call find(v) has code == 404"],
            ["call erase(v)", "let found = call find(v)", "expect «found.code»"],
        )
        return [*steps, *self.choice(ends)]

    # --- lines that may do nothing ---

    def lost_answer(self, place):
        opening = ["call shop.browse()"] * self.chance(30)
        check = self.choice(("expect ", "")) + "call shop.pay() times out"
        lost = [f"partition {self.choice(('site', 'web'))} -> clients", check, "heal"]
        return [*opening, *lost, "expect call shop.charges() has «value»"]

    def worker(self, place):
        if any("worker" in each for each in self.declarations):
            return None
        self.declarations += [
            'service worker { python "servers:worker" }',
            braces("cluster workers", "nodes 1 of worker as helper", "depends on site"),
        ]
        first = self.choice((f"wait {self.ticks(1)}", "expect count(nodes(workers)) >= 0"))
        return [first, f"wait {self.ticks(1)}", "expect call shop.charges() has «value»"]
