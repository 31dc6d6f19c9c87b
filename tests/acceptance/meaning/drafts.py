"""Generator of drafts: plans whose checks say what to look at, but not yet what to expect.

`«n1.status.count»` stands for a condition on that value, which `generator.py` fills in. A
question mark, as in `«n1.running?»`, says that the value is a condition already.
`‹availability›` stands for a limit on that measure.

A draft has no races, because concurrent statements get different nodes and variables, and each
`at` gets a slot of time in which its statements surely finish.
"""

import math
from dataclasses import dataclass, replace
from random import Random
from textwrap import indent

from . import conditions
from .compiled import HEADER
from .reference.ideal_system import TICK
from .system.counter_node import DEFECTS

STATEMENTS = {
    "order": ("let_number", "eventually", "stays", "wait_until", "wait", "restart"),
    "arguments": ("steps", "steps", "let_node", "one_choice", "passed_value"),
    "file-names": (),
    "assignments": ("let_number", "assign", "assign", "reassigned", "repeat_until", "cursor"),
    "hiding": ("hiding_let", "hiding_field"),
    "nodes": ("outage", "timed_outage", "watched_outage", "check_below_a_fault"),
    "mocks": ("crashed_mock",),
    "truth": ("comparison", "comparison", "failed_call"),
    "results": ("bare_check", "rows", "result_field"),
    "measures": ("measured_runs",),
    "idle": ("lonely_together",),
    "loops": ("loop", "loop", "when", "pick"),
    "deadlines": ("deadline", "polled_call"),
    "together": ("together", "together", "concurrent_rounds"),
    "timelines": ("timeline", "timeline", "awaited_change", "periodic", "parallel_timeline"),
    "invariants": ("invariant",),
    "parts": ("titled_part", "titled_part", "titled_part"),
    "clean-up": (),
    "parameters": (),
}
"""The methods of `Draft` that each topic adds."""
AWKWARD_NAMES = ("s", "planc", "lambda", "class", "list", "range", "PLAN", "t", "_", "await")
"""Names that mean something in Python or in a generated module."""
LINE_TIME = 6
"""A bound on the simulated milliseconds of a line that does not wait."""
DEEPEST = 3
ILL_TYPED = "  # ill-typed"


@dataclass
class Place:
    """What a statement may use. Statements add the names that they define."""

    nodes: tuple[str, ...] = ("n1", "n2")
    numbers: tuple[str, ...] = ()
    settable: tuple[str, ...] = ()
    fixed: tuple[str, ...] = ()
    """The numbers that no `set` changes."""
    depth: int = 0
    is_timed: bool = False
    is_concurrent: bool = False

    def inner(self, **changes) -> Place:
        return replace(self, depth=self.depth + 1, **changes)

    def halves(self) -> list[Place]:
        """Return the places of two concurrent statements."""
        return [
            self.inner(nodes=(node,), numbers=self.fixed + own, settable=own, is_concurrent=True)
            for node, own in (("n1", self.settable[::2]), ("n2", self.settable[1::2]))
        ]


def braces(head: str, *lines: str) -> str:
    body = indent("\n".join(lines), "  ")
    return f"{head} {{\n{body}\n}}"


class Draft:
    """A method for a statement returns its lines, or nothing if it does not fit the place."""

    STATEMENTS = STATEMENTS

    def __init__(self, random: Random, topics: list[str], pace: int) -> None:
        self.random, self.choice, self.topics, self.pace = random, random.choice, topics, pace
        self.kinds = ["change", "expect"]
        self.kinds += [kind for topic in topics for kind in self.STATEMENTS[topic]]
        self.declarations: list[str] = []
        self.names: list[str] = []
        self.budget = 8
        self.time = 0
        """A bound on the milliseconds that the lines so far take."""

    def plan(self) -> str:
        place = Place()
        first = self.file_names(place) if "file-names" in self.topics else []
        body = [*first, *self.block(place, self.random.randint(2, 3))]
        body += [f"expect «{name}»" for name in place.numbers[-2:]]
        body.append("expect «nodes(store).status.count»")
        if "clean-up" in self.topics:
            body.insert(self.random.randint(0, len(body)), self.clean_up(place))
        if "parameters" in self.topics:
            body.insert(0, braces("cluster store", f"set first = {self.random.randint(1, 3)}"))
        head = 'scenario "generated"'
        if "idle" in self.topics and self.chance(10):
            body.append("never not («n1.status.count»)")
        elif "idle" in self.topics and self.chance(10):
            head += " for size in []"
        return HEADER + "\n".join([*self.declarations, braces(head, *body)]) + "\n"

    def defect(self) -> str:
        return self.choice(DEFECTS)

    def block(self, place: Place, size: int = 0) -> list[str]:
        lines = []
        for _ in range(size or self.random.randint(1, 3)):
            self.budget -= 1
            has_room = place.depth < DEEPEST and self.budget > 0
            kind = self.choice(self.kinds if has_room else ("change", "expect"))
            added = getattr(self, kind)(place) or self.change(place)
            self.time += LINE_TIME * len(added)
            lines += added
        return lines

    def rounds(self, count: int, place: Place) -> list[str]:
        """Return the body of a loop."""
        before, lines = self.time, self.block(place)
        self.time += (count - 1) * (self.time - before)
        return lines

    # --- values ---

    def chance(self, percent: int) -> bool:
        return self.random.randrange(100) >= 100 - percent

    def name(self, stem: str = "x") -> str:
        name = self.choice(AWKWARD_NAMES) if self.chance(10) else stem
        self.names.append(f"{stem}{len(self.names)}" if name in (stem, *self.names) else name)
        return self.names[-1]

    def ticks(self, count: int) -> str:
        self.time += count * TICK
        return f"{count * TICK * self.pace}ms"

    def node(self, place: Place) -> str:
        if not place.is_concurrent and self.chance(25):
            return "leader(store)"
        return self.choice(place.nodes)

    def reading(self, place: Place) -> str:
        if not place.is_concurrent and self.chance(20):
            return f"{self.choice(('sum', 'min', 'max'))}(nodes(store).status.count)"
        return f"{self.node(place)}.status.count"

    def number(self, place: Place) -> str:
        match self.random.randrange(10):
            case 0 | 1:
                return str(self.random.randint(1, 3))
            case 2 | 3 | 4 | 5 if place.numbers:
                return self.choice(place.numbers)
            case 8:
                return f"{self.number(place)} + {self.reading(place)}"
            case 9:
                return f"(if {self.reading(place)} > 1 then {self.number(place)} else 2)"
        return self.reading(place)

    def number_or_call(self, place: Place) -> str:
        if self.chance(30):
            return f"call api.{self.choice(('total()', 'add(1)'))} on {self.node(place)}"
        return self.number(place)

    def claim(self, place: Place) -> str:
        match self.random.randrange(6):
            case 1 | 2 if place.numbers:
                return f"«{self.reading(place)} + {self.choice(place.numbers)}»"
            case 3:
                return f"«{self.node(place)}.status.healthy»"
            case 4:
                return f'«"{{{self.node(place)}.name}}: {{{self.reading(place)}}}"»'
        return f"«{self.reading(place)}»"

    def claim_or_call(self, place: Place) -> str:
        if self.chance(20):
            return f"call api.total() on {self.node(place)} has «value + {self.number(place)}»"
        return self.claim(place)

    # --- order ---

    def change(self, place):
        operation = f"add({self.number(place)} + 1)"
        if self.chance(50):
            operation = self.choice(("add(1)", "add(2)", "sicken()", "cure()"))
        return [f"call api.{operation} on {self.node(place)}"]

    def expect(self, place):
        return [f"expect {self.claim_or_call(place)}"]

    def eventually(self, place):
        return [f"eventually within {self.ticks(1)} {self.claim_or_call(place)}"]

    def stays(self, place):
        return [f"stays for {self.ticks(1)} {self.claim_or_call(place)}"]

    def wait_until(self, place):
        return [f"wait until {self.claim_or_call(place)} within {self.ticks(1)}"]

    def wait(self, place):
        duration = self.ticks(1)
        if self.chance(30):
            duration = f"{duration} * (if {self.reading(place)} >= 0 then 1 else 100)"
        return [f"wait {duration}"]

    def restart(self, place):
        node = self.choice(place.nodes)
        # A call waits for the node by itself.
        wait = self.choice((self.ready(node), f"call api.total() on {node}"))
        return [f"restart {node}", wait if not place.is_timed else self.ready(node)]

    def ready(self, node):
        self.time += TICK
        return f"wait until ready({node}) within {self.pace * self.pace * 3 * TICK}ms"

    def invariant(self, place):
        return [self.always(place), *self.change(place), *self.wait(place)]

    def always(self, place):
        # Two nodes are not polled at the same instant, so the claim is about one.
        claim = self.claim(replace(place, numbers=place.fixed, is_concurrent=True))
        return self.choice((f"always {claim}", f"never not ({claim})"))

    # --- names ---

    def file_names(self, place):
        node, unique, copy = self.name("node"), self.name(), self.name()
        self.declarations += [f"let {node} = leader(store)", f"let {unique} = unique_number()"]
        if self.chance(5):
            # This line is refused, and then nothing else of the plan is tested.
            self.declarations.append(f"let {self.name()} = sum(nodes(store).status.count) + 1")
        place.nodes += (node,)
        return [f"let {copy} = [{unique}]", *self.change(place), f"expect «{copy} == [{unique}]»"]

    def let_number(self, place):
        name = self.name()
        line = f"let {name} = {self.number_or_call(place)}"
        place.numbers += (name,)
        if self.chance(70):
            place.settable += (name,)
        else:
            place.fixed += (name,)
        return [line]

    def let_node(self, place):
        name = self.name("node")
        line = f"let {name} = {self.node(place)}"
        place.nodes += (name,)
        return [line]

    def assign(self, place):
        if not place.settable:
            return self.let_number(place)
        name = self.choice(place.settable)
        value = self.choice((f"{name} + {self.number(place)}", self.number_or_call(place)))
        return [f"set {name} = {value}"]

    def other_values(self, place) -> tuple[str, str, str]:
        """Return two values of one type that is no number, and a way to read the name `@`."""
        make, reading = self.choice(
            (
                (lambda: self.node(place), "@.status.term"),
                (lambda: f"{self.node(place)}.status", "@.count"),
                (lambda: f"[{self.choice(place.nodes)}]", "sum(@.status.term)"),
                (lambda: f"{self.reading(place)} > 1", "@"),
                (lambda: f'"count {{{self.number(place)}}}"', "@"),
                (lambda: f"[{self.number(place)}, 1]", "@"),
                (lambda: f"{{ size: {self.number(place)} }}", "@.size"),
                (lambda: f"0..{self.number(place)}", "2 in @"),
                (lambda: f"call api.account() on {self.node(place)}", "@.balance"),
                (lambda: f"call api.busy() on {self.node(place)}", "@.code"),
            )
        )
        return make(), make(), reading

    def reassigned(self, place):
        name, (first, second, reading) = self.name(), self.other_values(place)
        check = f"expect «({reading.replace('@', name)})»"
        lines = [*self.change(place), check, f"set {name} = {second}", *self.change(place)]
        self.time += 2 * len(lines) * LINE_TIME
        return [f"let {name} = {first}", braces("repeat 2 times", *lines), check]

    def passed_value(self, place):
        value, _, reading = self.other_values(place)
        steps, node, parameter = self.name("part"), self.name("node"), self.name()
        check = f"expect «({reading.replace('@', parameter)})»"
        body = (f"call api.add(2) on {node}", check)
        self.declarations.append(braces(f"steps {steps}({node}, {parameter})", *body))
        self.time += len(body) * LINE_TIME
        if not value.startswith("call") and self.chance(60):
            return [f"{steps}({self.node(place)}, {value})"]
        name = self.name()
        return [f"let {name} = {value}", f"{steps}({self.node(place)}, {name})"]

    def steps(self, place):
        name, node, number = self.name("part"), self.name("node"), self.name()
        inner = place.inner(nodes=(node,), numbers=(number,), fixed=(number,), settable=())
        count = self.random.randint(1, 2)
        body = [*self.rounds(count, inner), f'expect «"{{{node}.name}}: {{{number}}}"»']
        keyword = "fault" if self.chance(20) else "steps"
        self.declarations.append(braces(f"{keyword} {name}({node}, {number})", *body))
        return [f"{name}({self.node(place)}, {self.number(place)})" for _ in range(count)]

    def one_choice(self, place):
        name = self.name("part")
        check = 'expect «same(["{chosen}", "{chosen}", "{chosen}"])»'
        self.declarations.append(braces(f"steps {name}(chosen)", check))
        return [f"{name}({self.choice(('any 1 of store', 'unique_number()'))})"]

    def hiding_let(self, place):
        name = self.name()
        inner = [f"let {name} = {name} + {self.number(place)}"]
        inner += [f"expect «{name}»"] * self.chance(80)
        head = self.choice(("repeat 2 times", f"when {self.node(place)}.running"))
        return [f"let {name} = {self.number(place)}", braces(head, *inner), f"expect «{name}»"]

    def hiding_field(self, place):
        name = self.choice(("value", "code"))
        check = f"expect call api.total() on {self.node(place)} has json <= {name}"
        return [braces(f"for {name} in [5]", check)]

    # --- nodes ---

    def outage(self, place):
        if place.is_concurrent:
            return None
        node = self.choice(place.nodes)
        check = self.choice(
            ("expect", f"eventually within {self.ticks(1)}", f"stays for {self.ticks(1)}")
        )
        return [
            f"{self.choice(('crash', 'stop'))} {node}",
            f"{check} «{conditions.about_nodes(self.random, node)}?»",
            f"start {node}",
            self.ready(node),
        ]

    def timed_outage(self, place):
        node = self.choice(place.nodes)
        return [f"crash {node} for {self.ticks(1)}", f"expect «{node}.running»", self.ready(node)]

    def watched_outage(self, place):
        if place.is_timed or place.is_concurrent:
            return None
        node = self.choice(place.nodes)
        crash = f"at {self.ticks(1)} crash {node}" + f" for {self.ticks(1)}" * self.chance(60)
        invariant = f"always «{conditions.about_nodes(self.random, node)}?»"
        return [braces(f"over {self.ticks(8)}", crash, invariant), self.ready(node)]

    def check_below_a_fault(self, place):
        if place.is_timed or place.is_concurrent:
            return None
        node = self.choice(place.nodes)
        crash = f"at {self.ticks(2)} crash {node} for {self.ticks(1)}"
        check = self.choice(
            (
                f"expect «{node}.running»",
                f"eventually within {self.ticks(4)} {node}.running",
                f"eventually within {self.ticks(4)} not {node}.running",
            )
        )
        # The last order is refused, and then nothing else of the plan is tested.
        lines = self.choice(((check, crash), (crash, f"at 0ms {check}")))
        lines = (crash, check) if self.chance(10) else lines
        return [braces(f"over {self.ticks(5)}", *lines), self.ready(node)]

    def crashed_mock(self, place):
        if place.is_timed or place.is_concurrent:
            return None
        name = self.name("mock")
        self.declarations.append(braces(f"mock {name}", 'GET "/ping" -> 200'))
        ping = f'http GET "{{{name}.url}}/ping"'
        outage = [f"crash {name}", f"expect {ping} fails", f"start {name}"]
        self.time += TICK
        return [ping, *outage, ping, f"expect «count({name}.requests)»"]

    # --- truth ---

    def comparison(self, place):
        name = self.name("account")
        is_valid = not self.chance(15)
        check = f"expect «{conditions.comparison(self.random, name, is_valid=is_valid)}?»"
        return [
            f"let {name} = call api.account() on {self.node(place)}",
            check if is_valid else check + ILL_TYPED,
        ]

    def failed_call(self, place):
        name, call = self.name("reply"), f"call api.busy() on {self.node(place)}"
        if self.chance(10):
            return [call]
        return [f"let {name} = {call}", f"expect «{name}.code»"]

    def bare_check(self, place):
        return [f"call api.total() on {self.node(place)} has «value»"]

    def rows(self, place):
        name = self.name("rows")
        check = f"expect «{conditions.about_rows(self.random, name)}»"
        return [f"let {name} = call api.rows() on {self.node(place)}", check]

    def result_field(self, place):
        name = self.name("account")
        value = self.choice(("@.value.balance", "@.value.owner.name", "(@.credit or 0)", "@.code"))
        check = f"expect «{value.replace('@', name)}»"
        return [f"let {name} = call api.account() on {self.node(place)}", check]

    # --- time ---

    def measured_runs(self, place):
        if place.is_timed or place.is_concurrent:
            return None
        lines = [
            f"run {self.choice(('calm', 'rough'))} for {self.ticks(3)}"
            for _ in range(self.random.randint(1, 2))
        ]
        measures = self.random.sample(("availability", "error rate"), self.random.randint(1, 2))
        return [*lines, *(f"expect ‹{measure}›" for measure in measures)]

    def timeline(self, place):
        if place.is_timed or place.is_concurrent:
            return None
        inner = place.inner(is_timed=True)
        lines = self.let_number(inner) if self.chance(25) else []
        if self.chance(25):
            lines.append(self.always(inner))
        elif self.chance(25):
            node = self.name("node")
            invariant = self.always(replace(inner, nodes=(node,)))
            lines.append(braces(f"for {node} in nodes(store)", invariant))
        start, entries = self.time, []
        for _ in range(self.random.randint(1, 2)):
            entry = braces(f"at {self.next_slot(start)}", *self.block(replace(inner)))
            if self.chance(25):
                heads = ("when n1.running", f"for {self.name()} in [1]")
                entry = braces(self.choice(heads), entry)
            entries.append(entry)
        self.random.shuffle(entries)
        # A load that meets a fault is judged by rules that are not those of the language.
        has_load = not {"order", "nodes"}.intersection(self.topics) and self.chance(50)
        head = f"{'run calm for' if has_load else 'over'} {self.next_slot(start)}"
        return [braces(head, *lines, *entries)]

    def parallel_timeline(self, place):
        if place.is_timed or place.is_concurrent:
            return None
        start, heads = self.time, ("at 0ms", "repeat 1 times", "when 1 < 2")
        branches = [
            braces(self.choice(heads), *self.block(each))
            for each in replace(place, is_timed=True).halves()
        ]
        return [braces(f"over {self.next_slot(start)}", *branches)]

    def next_slot(self, start: int) -> str:
        count = math.ceil((self.time - start) / TICK + 0.5)
        self.time = start
        return self.ticks(count)

    def periodic(self, place):
        if place.is_timed or place.is_concurrent:
            return None
        start = self.time
        # An argument such as `leader(store)` would be refused here. names.toml has that case.
        body = self.block(place.inner(is_timed=True, nodes=("n1", "n2")))
        period = self.next_slot(start)
        length = self.ticks(2 * (self.time - start) // TICK)
        return [
            braces(f"over {length}", braces(f"{'repeat ' * (len(body) % 2)}every {period}", *body))
        ]

    def awaited_change(self, place):
        node, name = self.choice(place.nodes), self.name()
        change = braces("repeat 1 times", f"wait {self.ticks(2)}", f"call api.add(1) on {node}")
        within = self.ticks(1 if self.chance(15) else 4)
        check = f"eventually within {within} {node}.status.count > {name}"
        return [f"let {name} = {node}.status.count", braces("together", change, check)]

    # --- blocks ---

    def loop(self, place):
        name, inner = self.name(), place.inner()
        match self.random.randrange(4):
            case 0:
                count = self.choice(("2", f"(if {self.reading(place)} > 1 then 2 else 1)"))
                head = f"repeat {count} times"
            case 1 if not place.is_concurrent:
                head, inner.nodes = f"for {name} in nodes(store)", (name,)
            case _:
                low = self.number(place)
                values = ("1..2", f"{low}..{low} + 1", f"[{low}, {self.number(place)}]")
                head = f"for {name} in {self.choice(values)}"
                inner.numbers += (name,)
                inner.fixed += (name,)
        return [braces(head, *self.rounds(2, inner))]

    def when(self, place):
        condition = f"{self.reading(place)} {self.choice(('>=', '<', '!='))} {self.number(place)}"
        text = braces(f"when {condition}", *self.block(place.inner()))
        return [braces(f"{text} else", *self.block(place.inner())) if self.chance(60) else text]

    def pick(self, place):
        return [braces("pick one", braces("weight 1", *self.block(place.inner())))]

    def deadline(self, place):
        start, body = self.time, self.block(place.inner())
        self.time += TICK
        return [braces(f"within {self.next_slot(start)}", *body)]

    def polled_call(self, place):
        call = f"call api.total() on {self.node(place)}"
        return [f"{call} until value >= {self.number(place)} within {self.ticks(1)}"]

    def repeat_until(self, place):
        name, count, start = self.name(), self.random.randint(1, 2), self.time
        body = self.rounds(count, place.inner(numbers=(*place.numbers, name)))
        self.time += count * TICK
        head = f"repeat until {name} == {count} within {self.next_slot(start)}"
        return [f"let {name} = 0", braces(head, *body, f"set {name} = {name} + 1")]

    def cursor(self, place):
        seen, cursor, page = self.name("seen"), self.name("cursor"), self.name("page")
        loop = braces(
            f"repeat until {cursor} == none within {self.ticks(4)}",
            f"let {page} = call api.page({cursor}) on {self.node(place)}",
            f"set {seen} = {seen} + {page}.items",
            f"set {cursor} = {page}.next",
        )
        return [f"let {seen} = []", f"let {cursor} = 0", loop, f"expect «{seen}»"]

    def together(self, place):
        if place.is_concurrent:
            return None
        branches, defined = [], ()
        for inner in place.halves():
            if self.chance(30):
                branches += self.let_number(inner)
                defined += inner.numbers[-1:]
                continue
            lines = self.block(inner)
            branches.append(lines[0] if len(lines) == 1 else braces("repeat 1 times", *lines))
        place.numbers += defined
        place.settable += defined
        return [braces("together", *branches)]

    def concurrent_rounds(self, place):
        if place.is_concurrent:
            return None
        started, node = self.name(), self.name("node")
        # Each round sees the others' count only if all have started.
        lines = [f"set {started} = {started} + 1", f"wait {self.ticks(1)}", f"expect «{started}»"]
        head = "repeat 3 times together"
        if self.chance(60):
            head = f"for {node} in nodes(store) together"
            inner = place.inner(nodes=(node,), numbers=place.fixed, settable=(), is_concurrent=True)
            lines += self.block(inner)
        return [f"let {started} = 0", braces(head, *lines)]

    def titled_part(self, place):
        if place.depth:
            return None
        # Each part defines the same name.
        first = f"let own = {self.number_or_call(place)}"
        body = self.block(place.inner(numbers=(*place.numbers, "own")))
        return [braces(f'steps "{self.name("title")}"', first, *body, "expect «own»")]

    def clean_up(self, place):
        steps = [*self.change(place), *self.failed_call(place)[:1], *self.wait_until(place)]
        return braces("after scenario", *steps)

    def lonely_together(self, place):
        lines = self.change(place)
        return [
            braces("together", *([braces("repeat 2 times", *lines)] if self.chance(10) else lines))
        ]
