"""`repeat N times together` and `for ... together` start their rounds at once."""

from pathlib import Path

import pytest
from tests.support.running import ran

from planc.cli.main import main
from planc.diagnostics import find_code
from planc.lint.fixes import apply
from planc.pipeline import check

pytestmark = pytest.mark.process

SERVICE = '''
"""A shop with three items. With the planted bug, it takes an item without a lock."""
import asyncio
import contextlib


async def main(node):
    stock, lock = [3], asyncio.Lock()

    async def serve(reader, writer):
        with contextlib.suppress(asyncio.IncompleteReadError, ConnectionError):
            while await reader.readuntil(b"\\r\\n\\r\\n"):
                async with contextlib.nullcontext() if node.planted else lock:
                    is_sold = stock[0] > 0
                    await asyncio.sleep(0.01)
                    stock[0] -= is_sold
                writer.write(b"HTTP/1.1 200 -\\r\\nContent-Length: 1\\r\\n\\r\\n%d" % is_sold)
        writer.close()

    await (await asyncio.start_server(serve, node.address, 8000)).serve_forever()
'''
HEAD = """plan "Rounds"
service shop {
  python "rounds_shop:main"
  ports  http 8000
  plant  oversells "checks its stock without a lock"
}
cluster store { nodes 1 of shop }
client api { buy() POST "/buy" returns json }
fault nap { wait 4s }
fault rest { wait 3s }
"""
BUY = "let item = call api.buy() on n1; set sold = sold + item"


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").touch()
    Path("plans/rounds_shop.py").write_text(SERVICE)
    return tmp_path


def plan(*bodies):
    scenarios = (f'scenario "s{i}" {{; {body}; }}\n' for i, body in enumerate(bodies))
    return HEAD + "".join(scenarios).replace("; ", "\n")


def verdicts(project, *bodies, plant=None):
    return [each.verdict for each in ran(project, plan(*bodies), plant=plant)]


def diagnostics(project, text):
    Path("plans/small.plan").write_text(text)
    return list(check([project / "plans/small.plan"], root=project, cache=False).diagnostics)


@pytest.mark.parametrize(("plant", "concurrent"), [(None, "passed"), ("oversells", "failed")])
def test_only_concurrent_rounds_find_the_race(project, plant, concurrent):
    loops = [
        f"repeat 20 times {{; {BUY}; }}",
        f"repeat 20 times together {{; {BUY}; }}",
        f"for buyer in 1..20 together {{; {BUY}; }}",
        f"over 2s {{; at 1s repeat 20 times together {{; {BUY}; }}; }}",
    ]
    bodies = (f"let sold = 0; {each}; expect sold == 3" for each in loops)

    assert verdicts(project, *bodies, plant=plant) == ["passed", *[concurrent] * 3]


def test_each_round_has_its_own_names_and_the_next_line_waits_for_all(project):
    rounds = "for i in [3, 1, 2] together {; let own = i; wait i * 1s; set ends = ends + [own]; }"
    bodies = [
        f"timeout 4s; let ends = []; {rounds}; expect ends == [1, 2, 3]",
        "timeout 5s; for f in [nap, rest] together { f() }; expect n1.running",
    ]

    assert verdicts(project, *bodies) == ["passed", "passed"]


def test_a_loop_that_does_not_do_its_work_does_not_pass(project):
    bodies = [
        "for i in 1..3 together { expect i != 2 }; expect n1.running",
        "crash n1; repeat 2 times together { call api.buy() on n1 }",
        "let few = []; set few = []; for i in few together { expect i }; expect n1.running",
        "over 1s {; repeat 2 times together {; wait 2s; expect n1.running; }; }; expect n1.running",
    ]

    assert verdicts(project, *bodies) == ["failed", "failed", "inconclusive", "inconclusive"]


@pytest.mark.parametrize("line", ["over 1s { heal }", "expect open_files(n1) levels off"])
def test_a_statement_that_needs_rounds_in_order_is_refused(project, line):
    found = diagnostics(project, plan(f"repeat 5 times together {{ {line} }}"))

    assert [each.code for each in found] == [find_code("misplaced-step").code]


@pytest.mark.parametrize(
    ("written", "fixed"),
    [
        ("together { repeat 2 times { heal } }", "repeat 2 times together { heal }"),
        (
            "together { for x in [{ a: 1 }] { expect x.a == 1 } }",
            "for x in [{ a: 1 }] together { expect x.a == 1 }",
        ),
        (
            "together {\n  # why\n  for f in [nap, rest] {\n    f()\n  }\n}",
            "# why\nfor f in [nap, rest] together {\n  f()\n}",
        ),
    ],
)
def test_the_fix_of_the_error_starts_the_rounds_at_once(project, written, fixed):
    [error] = diagnostics(project, plan(written))

    assert apply(plan(written), error.fix) == plan(fixed)
    assert diagnostics(project, plan(fixed)) == []


@pytest.mark.parametrize(
    ("verb", "words"),
    [
        ("show", "5s to 6s  crash n1"),
        ("explain", "4 times at the same time, wait 5s"),
        ("fmt --diff", "+  repeat 4 times together {\n"),
    ],
)
def test_the_tools_know_the_form(capsys, verb, words):
    Path("plans/small.plan").write_text(plan("repeat 4 times  together{wait 5s}; crash n1 for 1s"))
    main([*verb.split(), "plans/small.plan"])

    assert words in "".join(capsys.readouterr())
