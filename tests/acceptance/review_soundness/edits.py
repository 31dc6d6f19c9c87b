"""The generator of edits. Each changes a plan at a random place, and leaves the system alone."""

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from random import Random

from tests.acceptance.laws.case import Case

from . import aimed, originals

type Operator = Callable[[Random, Case], Case]
"""Returns the same case if it has no place for the edit."""

_LINES = "before", "watches", "faults", "after", "declarations"
_NUMBER = re.compile(r'(?<![\w."])\d+(?:\.\d+)?(?=ms\b|s\b|%|/s|[ \]]|$)')
_WORDS = (
    ("all of ", ""),
    ("all(", "any("),
    (" < ", " <= "),
    (" >= ", " > "),
    ("max latency", "p90 latency", "p50 latency", "mean latency"),
    ("throughput", "goodput"),
    ("crash ", "stop ", "pause "),
    ("n1", "n2", "n3", "n1, n2", "any 2 of store", "store"),
    ("on store", "on all of store", "on n1"),
    ("nodes(store)", "[n1]", "running(store)", "store - n2"),
    ("expect call", "eventually within 1s call", "stays for 1s call"),
    (" for 500ms", ""),
    ("linearizable", "sequential", "read-your-writes"),
    ("exactly-once", "at-least-once"),
    ("exactly once", "at least once", "at most once"),
    ("strict-serializable", "serializable", "snapshot-isolated", "read-committed"),
    (" in traffic.requests", " in traffic.requests if r.latency < 100ms"),
    (" in traffic.requests", ' in traffic.requests if r.node == "n1"'),
    (" latency <", " latency after 1s <", " latency before 1s <", " latency on n1 <"),
    ("error rate <", "error rate after 1s <", "error rate outside faults <"),
)
"""Groups of phrases that can replace each other."""
_FILTER = re.compile(r" if r\.\w+ \S+ [^ \])]+")


@dataclass(frozen=True)
class Edit:
    name: str
    old: Case
    new: Case
    edits_module: bool = False
    """Whether it takes the delay out of the module that the test double imports."""

    @property
    def kind(self) -> str:
        return self.name.partition("/")[0]


def _lines(case: Case, fields: tuple[str, ...] = _LINES) -> Iterator[tuple[str, int, str]]:
    for field in fields:
        for index, line in enumerate(getattr(case, field)):
            yield field, index, line


def _spliced(case: Case, field: str, index: int, *lines: str, removed: int = 1) -> Case:
    old = getattr(case, field)
    return replace(case, **{field: (*old[:index], *lines, *old[index + removed :])})


def _inserted(rng: Random, case: Case, line: str) -> Case:
    field = rng.choice(("before", "after", "after", "after"))
    return _spliced(case, field, rng.randint(0, len(getattr(case, field))), line, removed=0)


def _substituted(rng: Random, case: Case, pattern: re.Pattern, new: Callable[[str], str]) -> Case:
    places = [(place, found) for *place, line in _lines(case) for found in pattern.finditer(line)]
    if not places:
        return case
    place, found = rng.choice(places)
    line = found.string[: found.start()] + new(found[0]) + found.string[found.end() :]
    return _spliced(case, *place, line)


def number(rng: Random, case: Case) -> Case:
    factor = rng.choice((0.25, 0.5, 0.9, 1.1, 2, 6))
    return _substituted(rng, case, _NUMBER, lambda text: f"{float(text) * factor:g}")


def word(rng: Random, case: Case) -> Case:
    old, new = rng.sample(rng.choice(_WORDS), 2)
    return _substituted(rng, case, re.compile(re.escape(old)), lambda _: new) if old else case


def no_filter(rng: Random, case: Case) -> Case:
    return _substituted(rng, case, _FILTER, lambda _: "")


def load(rng: Random, case: Case) -> Case:
    rate = case.system.rate * rng.choice((0.5, 2, 4))
    return rng.choice(
        (
            replace(case, seconds=case.seconds * rng.choice((0.5, 1.5, 3))),
            replace(case, seconds=case.seconds * rng.choice((2, 6))),
            replace(case, run=f"run traffic for {{seconds}}s at {rate:g}/s"),
            replace(case, run="run traffic on n1 for {seconds}s"),
            replace(case, clients=rng.choice((None, 1, 24))),
            replace(case, keys=rng.choice((1, 50))),
            replace(case, mix=rng.choice(((), (rng.choice(case.system.mix),)))),
            replace(case, paced=not case.paced),
        )
    )


def client(rng: Random, case: Case) -> Case:
    lines = "fails when code >= 400", "unknown when code >= 500", "route any", "fail on 5xx"
    return replace(case, client_lines=(rng.choice(lines),))


def new_check(rng: Random, case: Case) -> Case:
    promise = rng.choice(case.system.promises or ("n1.running",))
    lines = (
        f"expect {promise}",
        "expect n1.running",
        "expect p50 latency < 1s",
        "let middle = p50 latency\nexpect middle < 1s",
        'expect no log line matches "panic"',
    )
    watches = "always n1.restarts < 9", "never n1.restarts > 9"
    if rng.random() < 0.15:
        return case.checking(rng.choice(watches))
    return _inserted(rng, case, rng.choice(lines))


def new_step(rng: Random, case: Case) -> Case:
    call, seconds = f"call {case.system.call} on store", rng.choice((1, 3))
    lines = (
        call,
        f"let reply = {call}\nexpect reply.latency < 5s",
        f"expect {call} has latency < 5s",
        f"repeat 300 times {{ expect {call} has latency < 5s }}",
        f"eventually within 1s {call} has latency < 5s",
        f"stays for {seconds}s {call} has latency < 5s",
        f"stays for {seconds}s n1.running",
        f"over {seconds}s {{ always n1.running }}",
        f"wait {seconds}s",
        f"run traffic for {seconds}s",
        f"run traffic for {seconds}s at {4 * case.system.rate}/s",
    )
    return _inserted(rng, case, rng.choice(lines))


def new_fault(rng: Random, case: Case) -> Case:
    nodes = rng.choice((*case.nodes, "store"))
    fault = rng.choice(("crash", "stop", "pause", "isolate")) + f" {nodes}"
    fault = rng.choice((fault, fault, f"slow links of {nodes} by 20ms"))
    if rng.random() < 0.3:
        return _inserted(rng, case, rng.choice((f"{fault} for 2s", f"restart {nodes}")))
    start = rng.choice((0.1, 0.2, 0.5, 0.75)) * case.seconds
    end = rng.choice((" for 200ms", " for 500ms", " for 1s", " for 2s", ""))
    return replace(case, faults=(*case.faults, f"at {start:g}s {fault}{end}"))


def no_line(rng: Random, case: Case) -> Case:
    places = list(_lines(case, _LINES[:-1]))
    return _spliced(case, *rng.choice(places)[:2]) if places else case


def order(rng: Random, case: Case) -> Case:
    if not (places := list(_lines(case, ("before", "after")))):
        return case
    field, index, line = rng.choice(places)
    return _inserted(rng, _spliced(case, field, index), line)


def block(rng: Random, case: Case) -> Case:
    if not (places := list(_lines(case, ("after",)))):
        return case
    field, index, line = rng.choice(places)
    if inner := re.fullmatch(r"when [^{]* \{ (.*) \}", line):
        return _spliced(case, field, index, inner[1])
    heads = "when n1.running", "when n1.restarts > 5", "within 1min", "repeat 2 times", 'steps "a"'
    if head := rng.choice((*heads, "")):
        return _spliced(case, field, index, f"{head} {{\n{line}\n}}")
    declared = replace(case, declarations=(*case.declarations, f"steps verify() {{\n{line}\n}}"))
    return _spliced(declared, field, index, "verify()")


def let(rng: Random, case: Case) -> Case:
    """Name the last limit of a line, just above it or at the start of the scenario."""
    limits = (
        (field, index, found)
        for field, index, line in _lines(case, ("after",))
        if (found := re.fullmatch(r"(expect .* [<>]=?) ([^<>()\[\]]+)", line))
    )
    if not (places := list(limits)):
        return case
    field, index, found = rng.choice(places)
    definition, use = f"let bound = {found[2]}", f"{found[1]} bound"
    if "usual" in definition or rng.random() < 0.5:
        return _spliced(case, field, index, definition, use)
    return _spliced(replace(case, before=(definition, *case.before)), field, index, use)


_OPERATORS: tuple[Operator, ...] = (
    *(number, word, load, new_step) * 3,
    *(new_check, new_fault) * 2,
    *(no_filter, client, no_line, order, block, let),
)
_AIMED_EVERY = 10
_CASES = 200
_ATTEMPTS = 30
"""How often an operator looks for a place in one case, before another case is drawn."""


def _applied(rng: Random, operator: Operator, case: Case) -> Case | None:
    edited = (operator(rng, case) for _ in range(_ATTEMPTS))
    return next((each for each in edited if each != case), None)


def aimed_edit(kind: Callable[[Random], aimed.Versions], rng: Random, position: int) -> Edit:
    return Edit(f"{kind.__name__.replace('_', '-')}/{position}", *kind(rng))


def edit_of(seed: int, position: int) -> Edit:
    """Return an edit that depends on no other. A quarter of them change two things at once."""
    rng = Random(f"{seed}/{position}")
    if position % _AIMED_EVERY == 0:
        return aimed_edit(rng.choice(aimed.KINDS), rng, position)
    if rng.random() < 0.01:
        case = originals.slow_dependency(rng)
        return Edit(f"module/{position}", case, case, edits_module=True)
    while True:
        operators = rng.choices(_OPERATORS, k=1 + (rng.random() < 0.25))
        kind = "+".join(each.__name__.replace("_", "-") for each in operators)
        # No case may have a place for them, such as two filters to remove.
        for _ in range(_CASES):
            old = new = originals.original(rng)
            for operator in operators:
                new = new and _applied(rng, operator, new)
            if new and new != old:
                return Edit(f"{kind}/{position}", old, new)
