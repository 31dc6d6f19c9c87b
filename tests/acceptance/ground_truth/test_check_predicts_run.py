"""`check --on B` predicts `run`: the run is the oracle for generated plans.

The services are healthy and every expectation is true, so a plan can only go wrong by what it
names: nodes, ports, roles, marks, operations, programs, modules and files.
PLANC_PREDICTION_PLANS=2000 tries more plans.
"""

import contextlib
import itertools
import os
import re
import runpy
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from random import Random

import pytest

from planc import pipeline
from planc.diagnostics import Diagnostic, Severity
from planc.project.host_capabilities import HostCapabilities
from planc_runtime.engine import options
from planc_runtime.results.summary import ScenarioSummary
from support.unforked import run_scenario

pytestmark = pytest.mark.process

PLANS = int(os.environ.get("PLANC_PREDICTION_PLANS", "90"))
FOUND_ERRORS = (246, 299, 316, 390)
"""Additional seeds whose plans once passed `check` but failed to run."""

SERVER = """
import asyncio, json

async def main(node):
    async def talk(reader, writer):
        try:
            while True:
                await reader.readuntil(b"\\r\\n\\r\\n")
                first = next(peer.name for peer in node.peers if peer.ports == node.ports)
                role = "leader" if node.name == first else "follower"
                body = json.dumps({"value": 1, "role": role}).encode()
                head = b"HTTP/1.1 200 OK\\r\\ncontent-length: %d\\r\\n\\r\\n" % len(body)
                writer.write(head + body)
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()

    servers = [await asyncio.start_server(talk, node.address, each) for each in node.ports.values()]
    await asyncio.Event().wait()
"""
FILES = {
    "planc.yaml": "plans: plans\n",
    "plans/predicted_server.py": SERVER,
    "plans/predicted_checks.py": "def fine(*values):\n    return True\n",
    "plans/predicted_broken.py": "import no_such_package\ndef fine():\n    return True\n",
    "plans/systems/predicted_wire.py": (
        "class Wire:\n    def __init__(self, endpoint): pass\n    def ping(self): return 1\n"
    ),
    "bin/idle": "#!/bin/sh\nexec sleep 1000\n",
    "work/keep": "",
    "plans/systems/all.plan": """library "all"
service web {
  python "predicted_server:main"
  ports  http 8000
  param  upstream = ""
  env    PEERS = "{peers "{ip}:{port.http}" join ","}"
  status GET "/status" returns json
  role   leader when status.role == "leader"
  hook   lie POST "/lie"
}
service db {
  python "predicted_server:main"
  ports  sql 5432, admin 9000
  param  upstream = ""
}
service job {
  python "predicted_server:main"
  param  upstream = ""
}
client kv over http on port http { read(k) GET "/{k}" returns json.value }
client sql over http on port sql { get(k) as read GET "/{k}" returns json.value }
client anywhere over http { read(k) GET "/{k}" returns json.value }
""",
}
WORDS = (
    "good", "others", "history", "leader", "nodes", "status", "name", "ip", "tester", "planc",
    "node", "port", "http", "rate", "error", "zone", "url", "web", "kv", "nginx", "s", "run",
    "class", "count", "running", "db", "lb", "client", "log", "value", "json", "min",
)  # fmt: skip
"""Names that are also words of the language, of its runtime, of Python or of the library."""
UNFINDABLE = re.compile(
    r"has no |there is no |is empty|no node|not a node|no cluster|never set|no mark|has no target"
    r"|is not defined|has no value|defect",
    re.IGNORECASE,
)


class Generator:
    """A generator of plans in which most names are valid and some are plausibly wrong."""

    def __init__(self, seed: int) -> None:
        self.random = random = Random(seed)
        self.main, self.second, self.load, self.fault, self.variable, *self.labels = random.sample(
            (*WORDS, "store", "front", "traffic", "x"), 8
        )
        self.nodes: list[str] = []
        self.declarations: list[str] = []

    def pick(self, *choices: str) -> str:
        return self.random.choice(choices)

    def cluster(self, name: str, count: str = "") -> str:
        lines, numbered = [], 0
        for position in range(self.random.choice((1, 2, 2))):
            service = self.pick("web", "web", "db") if position == 0 else self.pick("db", "job")
            many = self.random.choice((1, 2))
            label = self.labels.pop() if self.labels and self.random.random() < 0.5 else ""
            word = "spare" if position and self.random.random() < 0.15 else "nodes"
            place = self.pick("", f" in zone z{position}")
            lines.append(f"{word} {count or many} of {service}{label and ' as '}{label}{place}")
            if label:
                self.nodes += [label] if many == 1 else [f"{label}1", f"{label}2"]
            else:
                self.nodes += [f"n{numbered + each + 1}" for each in range(many)]
                numbered += many
        if name == self.second:
            self.random.shuffle(lines)
            address = self.pick("url({}, http)", "url({}, sql)", 'endpoint({}, "sql")', "url({})")
            lines.append(f"set upstream = text({address.format(self.main)})")
        return f"  cluster {name} {{\n    " + "\n    ".join(lines) + "\n  }"

    def target(self) -> str:
        cluster, node = self.pick(self.main, self.main, self.second), self.pick(*self.nodes)
        return self.pick(
            node, node, f"{cluster}.{node}", cluster, f"any 1 of {cluster}", f"all of {cluster}",
            f"leader({cluster})", f"first(nodes({cluster}))", f"last(nodes({cluster}))",
            f"zone z{self.random.randrange(2)} of {cluster}", f"running({cluster})",
            f"spares({cluster})", f"any 1 of {cluster}",
        )  # fmt: skip

    def action(self, target: str) -> str:
        call = self.pick("kv.read", "kv.read", "sql.get", "anywhere.read")
        port = self.pick("http", "http", "sql", '"admin"')
        return self.pick(
            f'call {call}("a") on {target}',
            f'call {call}("a") on {target}',
            f'call {call}("a")',
            f'call {call}("a") from {target}',
            f'http GET "{{url({target}, {port})}}/a"',
            f"restart {target}\n  wait 1s",
            f"expect count(running({target})) >= 0",
            f"expect len(text(({target}).ip)) > 0",
            f"make {target} lie for 10ms",
            f"partition {target} | others for 10ms",
        )

    def step(self) -> str:
        name, target = self.variable, self.target()
        shape = self.random.randrange(9)
        if shape == 0:
            return f"let {name} = {target}\n  {self.action(name)}"
        if shape == 1:
            return f"for {name} in nodes({target}) {{\n  {self.action(name)}\n  }}"
        if shape == 2:
            self.declarations.append(f"fault {self.fault}({name}) {{\n  {self.action(name)}\n}}")
            return f"{self.fault}({target})"
        if shape == 3:
            client, operation = self.random.choice((("kv", "read"), ("sql", "get")))
            self.declarations.append(
                f"workload {self.load} on {self.main} {{\n  client {client}\n  rate 40/s\n}}"
            )
            mark = self.pick("b", "b", "c")
            lines = [
                f"run {self.load} for 1s {{ at 990ms pause {target} for good }}\n  heal",
                f'expect max latency of {operation} between "a" and "{mark}" < 1h',
            ]
            lines.insert(self.random.choice((1, 1, 2)), 'mark "b"')
            return "\n  ".join(['mark "a"', *lines])
        if shape == 4:
            module = self.pick("checks", "checks", "checks", "broken", "gone")
            return f'python "predicted_{module}:{self.pick("fine", "fine", "fien")}"()'
        if shape == 5:
            operation = self.pick("ping", "ping", "pong")
            self.declarations.append(
                f'client wire over python "predicted_wire:Wire" {{ {operation}() }}'
            )
            return f"call wire.{operation}()"
        return self.action(target)

    def plan(self) -> str:
        clusters = [self.cluster(self.main), self.cluster(self.second)]
        own = self.random.random() < 0.25
        inside = self.cluster(self.main, "size") if own else ""
        step = self.step()
        return "\n".join([
            'plan "Generated"', 'use "systems/all.plan"', *clusters, *self.declarations,
            f'scenario "generated" {"for size in [1, 2]" if own else ""} {{', inside,
            f"  expect count(nodes({self.main})) > 0", f"  {step}", "}", "",
        ])  # fmt: skip


@pytest.fixture
def project(tmp_path: Path) -> Iterator[Path]:
    for name, text in FILES.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    (tmp_path / "bin/idle").chmod(0o755)
    with contextlib.chdir(tmp_path):
        yield tmp_path


def errors(project: Path, text: str, backend: str | None) -> list[Diagnostic]:
    (project / "plans/case.plan").write_text(text)
    on = [backend] if backend else []
    result = pipeline.check(
        [project / "plans/case.plan"],
        root=project,
        on=on,
        machine=HostCapabilities(project),
        cache=False,
    )
    return [each for each in result.diagnostics if each.severity is Severity.ERROR]


def run(project: Path, backend: str, seed: int = 0) -> Iterator[ScenarioSummary]:
    """Run each test of the only scenario of the plan that was checked last."""
    result = pipeline.compile([project / "plans/case.plan"], root=project, cache=False)
    assert not result.has_errors, list(result.diagnostics)
    pipeline.write(result)
    names = runpy.run_path(str(project / "generated/test_case.py"))
    (name,) = (name for name in names if name.startswith("test_"))
    scenario = names[name].planc_scenario
    tables = [
        [dict(zip(head, row, strict=True)) for row in rows] for head, rows in scenario.parameters
    ]
    for rows in itertools.product(*tables):
        values = {name: value for row in rows for name, value in row.items()}
        wanted = options.Options(backend=backend, seed=seed, reports=project / "reports")
        yield run_scenario(scenario, values, wanted, options.Test(name))[0]


def surprise(summary: ScenarioSummary) -> str | None:
    """Return the reason for a run failure that `check` should have predicted, or None."""
    said = f"{summary.verdict.value}: {summary.because}"
    if "connection refused" in said:
        return None  # Only a spare refuses: it has its port, and the plan has not started it.
    if summary.verdict.value == "inconclusive":
        return said if UNFINDABLE.search(summary.because) else None
    return None if summary.verdict.value == "passed" else said


def test_generated_plans_that_check_accepts_run_on_sim(project: Path) -> None:
    outcomes: Counter[str] = Counter()
    surprises = []
    for seed in dict.fromkeys((*range(PLANS), *FOUND_ERRORS)):
        text = Generator(seed).plan()
        if errors(project, text, "sim"):
            outcomes["refused"] += 1
            continue
        summaries = list(run(project, "sim", seed))
        outcomes.update(each.verdict.value for each in summaries)
        surprises += [
            f"seed {seed}: {why}\n{text}" for each in summaries if (why := surprise(each))
        ]

    assert not surprises, "\n".join(surprises)
    assert min(outcomes["passed"], outcomes["refused"]) > PLANS / 8, outcomes


def test_generated_plans_rejected_only_for_their_values_do_not_pass(
    project: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The other direction: a plan that passes when it is compiled regardless is no error."""
    tried = 0
    for seed in range(PLANS):
        text = Generator(seed).plan()
        found = errors(project, text, None)
        with monkeypatch.context() as without_preflight:
            without_preflight.setattr("planc.analysis.analyzer.check_plan", lambda *_: None)
            if found and not errors(project, text, None):
                tried += 1
                verdicts = {each.verdict.value for each in run(project, "sim", seed)}
                assert verdicts != {"passed"}, f"seed {seed}: {found[0].message}\n{text}"
    assert tried > PLANS / 30


def program(lines: str, step: str = "expect count(running(c)) == 1") -> str:
    service = "\n".join(f"  {line}" for line in lines.split("; "))
    return (
        f'plan "p"\nuse "systems/all.plan"\nservice p {{\n{service}\n}}\n'
        f"cluster c {{ nodes 1 of p }}\n"
        f'scenario "s" {{\n  wait until n1.running within 5s\n  {step}\n}}\n'
    )


PYTHON = 'python "predicted_server:main"'
SLEEP = 'command "sleep 1000"'
REFUSED = [
    ("sim", "PLC0660", program(SLEEP)),
    ("sim", "PLC0660", program(f'{PYTHON}; setup "true"')),
    ("sim", "PLC0660", program(f'{PYTHON}; ready exec "true" within 1s')),
    ("sim", "PLC0660", program(PYTHON, 'exec "true" on n1')),
    ("sim", "PLC0660", program(PYTHON, "wait 5s\n  expect memory growth of n1 < 1GiB")),
    ("sim", "PLC0601", program(PYTHON, "limit memory of n1 to 1GiB for 1s")),
    ("sim", "PLC0661", program('python "predicted_gone:main"')),
    ("sim", "PLC0661", program('python "predicted_server:mian"')),
    ("sim", "PLC0661", program(f'{PYTHON}; needs module no.such from wheel "none"')),
    ("sim", "PLC0661", program(f'{PYTHON}; ready python "predicted_gone:f" within 1s')),
    ("local", "PLC0661", program('command "planc-no-such-program"')),
    ("local", "PLC0661", program('command "bin/idle"')),
    ("local", "PLC0661", program('command "idle"; needs binary idle from path "elsewhere/idle"')),
    ("local", "PLC0661", program(f'{SLEEP}; cwd "nowhere"')),
    ("local", "PLC0661", program(SLEEP, 'exec "planc-no-such-program" on n1')),
]
ACCEPTED_ON_LOCAL = [
    program('command "idle"; needs binary idle from path "bin/idle"; cwd "work"'),
    program(f'{PYTHON}; ports http 8000; setup "true"', 'exec "true" on n1\n  call kv.read("a")'),
]


@pytest.mark.parametrize(("backend", "code", "text"), REFUSED, ids=range(len(REFUSED)))
@pytest.mark.sampled(5)
def test_a_missing_capability_is_an_error_on_that_backend(
    project: Path, backend: str, code: str, text: str
) -> None:
    if backend == "local" and sys.platform != "linux":
        pytest.skip("`local` needs Linux")
    assert errors(project, text, None) == []
    assert [each.code for each in errors(project, text, backend)] == [code]
    if backend == "sim":
        assert [each.verdict.value for each in run(project, backend)] != ["passed"]
    skipped = text.replace('"s" {', f'"s" {{\n  skip on {backend} "declared"')
    assert errors(project, skipped, backend) == []


@pytest.mark.system
@pytest.mark.skipif(sys.platform != "linux", reason="`local` needs Linux")
def test_plans_that_check_accepts_run_on_local(project: Path) -> None:
    generated = (Generator(seed).plan() for seed in itertools.count())
    quick = (text for text in generated if "size" not in text and " on " in text and "call" in text)
    accepted = (text for text in quick if not errors(project, text, "local"))
    for text in [*ACCEPTED_ON_LOCAL, *itertools.islice(accepted, 2)]:
        assert errors(project, text, "local") == []
        assert [surprise(each) for each in run(project, "local")] == [None], text


def test_local_limits_the_number_of_nodes(project: Path) -> None:
    text = program(PYTHON).replace("nodes 1 of", "nodes 300 of")

    assert errors(project, text, "sim") == []
    assert [each.code for each in errors(project, text, "local")] == ["PLC0660"]


@pytest.mark.parametrize(
    "step",
    [
        "repeat big times { heal }",
        "over 1s { repeat big times { heal } }",
        "wait big * 1s",
        "over big * 1s { heal }",
        "pause n1 for big * 1s",
        "skew n1 by big * 1s",
        "run load for 1s at big * 1/s",
        "run load for 1h at big * 1/s / 1000000",
    ],
)
def test_an_amount_computed_at_run_time_is_also_limited(project: Path, step: str) -> None:
    asked = f'let one = call kv.read("a")\n  let big = one * 1000000000000\n  {step}'
    text = program(f"{PYTHON}; ports http 8000", asked) + "workload load on c { client kv }\n"

    assert errors(project, text, "sim") == []
    (summary,) = run(project, "sim")
    assert summary.verdict.value == "error"
    assert "the limit is" in summary.because


def test_a_node_is_never_confused_with_another(project: Path) -> None:
    text = """plan "p"
use "systems/all.plan"
cluster data { nodes 1 of web as pg }
cluster front {
  nodes 1 of web as pf
  set upstream = "SET"
}
scenario "s" {
  restart pg
  expect count(nodes(front)) == 1
}
"""
    assert errors(project, text, None) == []
    (unknown,) = errors(project, text.replace("restart pg", "restart ph"), None)
    assert "did you mean" not in unknown.help
    assert errors(project, text.replace("SET", "{url(data, http)}"), "sim") == []
    assert [each.verdict.value for each in run(project, "sim")] == ["passed"]
