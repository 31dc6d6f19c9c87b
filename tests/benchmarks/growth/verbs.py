"""The rows for the verbs that read plans, each on several shapes of a large project.

For `planc diff`, the folder `before` has the same project with one other limit.
"""

import string
from collections.abc import Mapping
from random import Random

from tests.benchmarks.growth.measurement import Generator, Row
from tests.benchmarks.growth.system import scenario, system

_MAIN = "plans/main.plan"
_LAST_LINE = 'expect call kv.read("last") on n1 has latency < 2s'


def _steps(number: int, rng: Random) -> str:
    """Return a few lines that define names and use them."""
    key, amount = f"key{number}", rng.randrange(1, 100)
    forms = (
        f'let r{number} = call kv.read("{key}") on n1\nexpect r{number} == none',
        f"let r{number} = call shop.orders() on n1\n"
        f"expect all(o.price < {amount} for o in r{number} if o.id in 1..{amount})",
        f"let total{number} = {amount}\nset total{number} = total{number} + count(stores)\n"
        f"expect 0 < total{number} < 1000",
        f'within {amount} * 1s {{\n  call kv.write("{key}", {number}) on n1\n}}',
    )
    return forms[number % len(forms)]


def _incident(number: int, rng: Random) -> str:
    fault = rng.choice(("crash", "pause", "isolate"))
    return (
        f"run traffic for 10s {{\n  at {rng.randrange(2, 5)}s {fault} any 1 of stores for 1s\n}}\n"
        f"let usual{number} = throughput before faults\n"
        f"expect throughput after heal >= 50% * usual{number}\n"
        'expect all(r.latency < 5s for r in traffic.requests if r.outcome == "ok")'
    )


def _plan(rng: Random, *parts: str, header: str = 'plan "A store"') -> dict[str, str]:
    text = "".join((header, "\n", system(rng, nodes=3), *parts))
    return {_MAIN: text, "before/main.plan": text.replace("latency < 2s", "latency < 1s")}


def long_scenario(size: int, rng: Random) -> Mapping[str, str]:
    lines = [_steps(number, rng) for number in range(size)]
    return _plan(rng, scenario("long", "\n".join([*lines, _LAST_LINE])))


def many_faults(size: int, rng: Random) -> Mapping[str, str]:
    faults = (
        f"  at {4 * number + 1}s pause n{rng.randrange(1, 4)}\n  at {4 * number + 2}s heal\n"
        for number in range(size)
    )
    body = f"run traffic for {4 * size + 5}s {{\n{''.join(faults)}}}\n{_LAST_LINE}"
    return _plan(rng, scenario("faults", f"{body}\nexpect recovery after each fault < 5s"))


def many_scenarios(size: int, rng: Random) -> Mapping[str, str]:
    bodies = (f"{_incident(number, rng)}\n{_steps(number, rng)}" for number in range(size))
    scenarios = [scenario(f"case {number}", body) for number, body in enumerate(bodies)]
    header = 'plan "A store" for secure in [false, true]'
    return _plan(rng, *scenarios, scenario("last", f"{_LAST_LINE} or secure"), header=header)


def many_configurations(size: int, rng: Random) -> Mapping[str, str]:
    """The folders `old` and `new` are two versions of the project."""
    text = many_scenarios(10, rng)[_MAIN].replace(" or secure", " or level == 0")
    text = text.replace("for secure in [false, true]", f"for level in 1..{size}")
    versions = {"old": text.replace("latency < 2s", "latency < 1s"), "new": text}
    return {_MAIN: text} | {
        f"{folder}/{name}": content
        for folder, plan in versions.items()
        for name, content in ((_MAIN, plan), ("planc.yaml", "backend: sim\n"))
    }


def many_declarations(size: int, rng: Random) -> Mapping[str, str]:
    declarations = (
        f"\nlet limit{number} = {rng.randrange(1, 9)}s\n"
        f'\nclient api{number} {{\n  get(k) GET "/values/{number}/{{k}}" returns json.value\n}}\n'
        f"\nsteps visit{number}(k) {{\n"
        f"  eventually within limit{number} call api{number}.get(k) on n1 has value == none\n}}\n"
        for number in range(size)
    )
    uses = [f'visit{number}("a")' for number in range(size)]
    return _plan(rng, *declarations, scenario("all", "\n".join([*uses, _LAST_LINE])))


def misspelt_names(size: int, rng: Random) -> Mapping[str, str]:
    names = ["".join(rng.choices(string.ascii_lowercase, k=10)) for _ in range(size)]
    lets = "".join(f"let {name} = 1\n" for name in names)
    uses = (f"expect {name[:4]}_{name[5:]} == n1.restarts" for name in names)
    return _plan(rng, lets, scenario("misspelt", "\n".join(uses)))


def many_plans(size: int, rng: Random) -> Mapping[str, str]:
    files = {"plans/system.plan": f'library "The store"\n{system(rng, nodes=3)}'}
    for number in range(size):
        scenarios = (scenario(f"case {each}", _incident(each, rng)) for each in range(3))
        head = f'plan "Plan {number}"\n\nuse "system.plan"\n'
        files[f"plans/p{number}.plan"] = head + "".join(scenarios)
    return files


def many_libraries(size: int, rng: Random) -> Mapping[str, str]:
    """Each library uses up to two others, so that they form a tree."""
    files = {}
    for number in range(1, size + 1):
        uses = (f'use "l{each}.plan"\n' for each in (2 * number, 2 * number + 1) if each <= size)
        own = f"let limit{number} = {rng.randrange(1, 9)}s\n"
        files[f"plans/l{number}.plan"] = f'library "Part {number}"\n\n{"".join(uses)}{own}'
    header = 'plan "A store"\n\nuse "l1.plan"'
    return files | _plan(rng, scenario("uses", f"wait limit1\n{_LAST_LINE}"), header=header)


_COMMANDS = {
    "check": "check plans",
    "lint": "lint plans",
    "fmt": "fmt plans",
    "compile": "compile plans",
    "list": "list plans",
    "show": f"show {_MAIN}",
    "explain": f"explain {_MAIN}",
    "diff": f"diff before/main.plan {_MAIN}",
    "eject": f"eject long {_MAIN}",
}


def _rows(files: Generator, size: int, unit: str, verbs: str) -> list[Row]:
    return [
        # Some declarations are unused, which is a warning.
        Row(f"{verb}-{unit}", size, unit, files, _COMMANDS[verb], (0, int(verb == "lint")))
        for verb in verbs.split()
    ]


ROWS = (
    *_rows(long_scenario, 200, "steps", "compile lint fmt show explain diff eject"),
    *_rows(many_faults, 100, "faults", "lint show diff"),
    *_rows(many_scenarios, 15, "scenarios", "compile lint diff"),
    *_rows(many_declarations, 60, "declarations", "compile lint diff"),
    *_rows(many_plans, 10, "plans", "check list"),
    *_rows(many_libraries, 60, "libraries", "compile"),
    Row("diff-configurations", 6, "configurations", many_configurations, "diff old new"),
    Row(
        "run-one-configuration",
        6,
        "configurations",
        many_configurations,
        f"run {_MAIN}::test_last_level_1",
        preparation="compile plans",
    ),
    Row(
        "run-changed",
        30,
        "plans",
        many_plans,
        "run --changed-since HEAD",
        preparation="compile",
        edit=("plans/p0.plan", "50% * usual0", "40% * usual0"),
    ),
    Row("check-misspelt", 100, "names", misspelt_names, _COMMANDS["check"], statuses=(1,)),
)
