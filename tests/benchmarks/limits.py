"""Benchmark that tries the rows of the page of limits, each with a small plan or command.

    python -m tests.benchmarks.limits [--seconds N] [--list] [ROW[=AMOUNT] ...]

A row runs at its limit, unless it is given another amount. It works if planc reaches the expected
verdict. A row that is stopped by the cap on CPU time needs a larger cap, or two smaller amounts
that show how its cost grows. The exit status is 1 if a row does not work.

No row runs `-n` at its limit: that needs a host with as many cores. The limits on `local` nodes,
replies, patterns and the two chains have no row either.
"""

import argparse
import math
import os
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from random import Random

from tests.benchmarks.growth.system import scenario, system

from planc_vocabulary import limits
from planc_vocabulary.limits import Limit

MEMORY_CAP = 4 * 2**30
_PLANC = str(Path(sys.executable).with_name("planc"))
_RUN = "run -n 1 plans/main.plan"
_INCONCLUSIVE = 3
_READ = 'call kv.read("a")'
_FEW_WRITES = "mix read 99%, write 1%"
_WRITER = """
import store

async def main(node):
    (node.data / "blocks").write_bytes(bytes(2**24))
    await store.main(node)
"""


@dataclass(frozen=True)
class Row:
    name: str
    limit: Limit
    plan: Callable[[int], str]
    """Returns the plan for an amount."""
    command: str = _RUN
    """The arguments of planc. They may contain `{amount}` and the stored `{history}`."""
    status: int = 0


def plan(body: str, declarations: str = "", nodes: int = 1) -> str:
    declared = system(Random(0), nodes=nodes) + declarations
    return f'plan "At a limit"\n{declared}' + scenario("it works", f"stress off\n{body}")


def fault(step: str, nodes: int = 2) -> str:
    body = f'allow idle-faults "only the amount matters"\n{step}\nwait 2s\nexpect ready(stores)'
    return plan(body, nodes=nodes)


def load(*settings: str, length: str = "") -> str:
    workload = "\n  ".join(("workload load on stores {", "client kv", *settings)) + "\n}\n"
    return plan(f"run load {length}\nexpect availability >= 0%", workload)


def writes(count: int, clients: int) -> str:
    size = f"values size {limits.LOAD_VALUE_SIZE.most}B"
    return load(
        f"clients {clients}", f"operations {count}", "keys 1 uniform", "mix write 100%", size
    )


def checked(count: int) -> str:
    """Return a plan whose checks need a normalized copy of each operation."""
    declarations = f"""
client names {{
  get(k)    GET "/values/{{k}}" returns json.value
  put(k, v) PUT "/values/{{k}}" json {{ value: v }}
}}
workload load on stores {{
  client names
  clients 4
  rate 2000/s
  operations {count}
  keys 20 uniform
}}
"""
    checks = "expect history is linearizable\nexpect no acknowledged write is lost"
    return plan(f"run load {{ at 1s pause n1 for 100ms }}\n{checks}", declarations)


def transactions(steps: int) -> str:
    declarations = f"""
client lists {{
  txn(steps) PUT "/values/all" json {{ value: steps }} returns json.value
}}
workload load on stores {{
  client lists
  operations 2
  mix txn 100%
  steps {steps}..{steps} of read 50%, append 50%
}}
"""
    return plan("run load\nexpect availability >= 0%", declarations)


def many_tests(count: int, scenarios: int) -> str:
    """Return a plan of which `-k works` runs one test, after it has collected all of them."""
    header = f"for a in {list(range(count // scenarios // 100))} for b in {list(range(100))}"
    body = "expect call kv.read(a + b) has value == none"
    cases = (f'scenario "case {number}" {header} {{ {body} }}\n' for number in range(scenarios))
    return plan(_READ) + "".join(cases)


def usual(_: int) -> str:
    return plan("run traffic for 1s\nexpect history is linearizable")


def doubling(size: int) -> str:
    rounds = int(math.log2(size - 1))
    return plan(f'let x = "a"\nrepeat {rounds} times {{ set x = x + x }}\nexpect x starts with "a"')


def nested_loops(count: int) -> str:
    outer = max(1, count // 1001)
    return plan(f"repeat {outer} times {{ repeat 1000 times {{ expect ready(stores) }} }}")


_SHORTEST = limits.INTERVAL.written(limits.INTERVAL.least or 0)
_LARGEST = int(limits.LOAD_VALUE_SIZE.most)
ROWS = (
    Row("nodes", limits.NODES, lambda n: fault("partition minority(stores) | others for 1s", n)),
    Row("clients", limits.CLIENTS, lambda n: load(f"clients {n}", "rate 20/s", length="for 1s")),
    Row(
        "processes",
        limits.PROCESSES,
        lambda n: load(f"processes {n}", f"clients {n}", "rate 20/s", length="for 1s"),
    ),
    Row("rate", limits.RATE, lambda n: load(f"rate {n}/s", "operations 200")),
    Row("keys", limits.KEYS, lambda n: load(f"keys {n} uniform", "operations 20")),
    Row("ranked-keys", limits.RANKED_KEYS, lambda n: load(f"keys {n} zipf", "operations 20")),
    Row("operations", limits.OPERATIONS, lambda n: load("rate 2000/s", f"operations {n}")),
    Row("checked-operations", limits.OPERATIONS, checked),
    Row(
        "large-reads",
        limits.OPERATIONS,
        lambda n: load(f"operations {n}", "keys 1 uniform", "values size 1MiB", _FEW_WRITES),
    ),
    Row(
        "string",
        limits.VALUE_SIZE,
        lambda n: plan(f'let n = 1\nset n = {n}\nexpect ("a" * n) starts with "a"'),
    ),
    Row(
        "load-value",
        limits.LOAD_VALUE_SIZE,
        lambda n: load("clients 1", "operations 4", "keys 1 uniform", f"values size {n}B"),
    ),
    Row("in-flight", limits.BYTES_IN_FLIGHT, lambda n: writes(n // _LARGEST, n // _LARGEST)),
    Row("written", limits.BYTES_WRITTEN, lambda n: writes(n // _LARGEST, 1)),
    Row("transaction", limits.TRANSACTION_STEPS, transactions),
    Row("duration", limits.DURATION, lambda n: plan(f"wait {n}s\nexpect ready(stores)")),
    Row(
        "time",
        limits.TIME_BOUND,
        lambda n: plan(f"timeout {n}s\neventually within {n}s ready(stores)\n{_READ} timeout {n}s"),
    ),
    Row("long-interval", limits.INTERVAL, lambda n: fault(f"flap links of n1 every {n}s for 1s")),
    Row(
        "short-interval",
        limits.INTERVAL,
        lambda _: fault(f"flap links of n1 every {_SHORTEST} for 5ms"),
    ),
    Row(
        "clock-shift",
        limits.CLOCK_SHIFT,
        lambda n: fault(f"skew n1 by {n}s for 1s\njump n2 by -{n}s\n{_READ}"),
    ),
    Row(
        "bandwidth",
        limits.BANDWIDTH,
        lambda n: fault(f"limit links of n1 to {n // 10**6}Mbit/s for 1s\n{_READ}"),
    ),
    Row(
        "memory",
        limits.MEMORY,
        lambda n: fault(f"limit memory of n1 to {n}B for 1s\n{_READ}"),
        f"{_RUN} --on local",
    ),
    Row(
        "flipped-bits",
        limits.FLIPPED_BITS,
        lambda n: fault(f'flip {n} bits in "blocks" of n1', 1).replace("store:main", "writer:main"),
    ),
    Row(
        "repetitions",
        limits.REPEATS,
        lambda n: plan(f"let x = 0\nrepeat {n} times {{ set x = x + 1 }}\nexpect x == {n}"),
    ),
    Row(
        "comprehension",
        limits.REPEATS,
        lambda n: plan(f"let n = 1\nset n = {n}\nexpect sum(i for i in 1..n) > 0"),
    ),
    Row(
        "together",
        limits.CONCURRENT_ROUNDS,
        lambda n: plan(f"repeat {n} times together {{ wait 1ms }}\nexpect ready(stores)"),
    ),
    Row(
        "generated",
        limits.GENERATED,
        lambda n: plan(f'for x in {n} values like "integer" {{ expect x + 1 > x }}'),
    ),
    Row(
        "range",
        limits.SEARCH_RANGE,
        lambda n: plan(f"for x in 1..{n} find largest {{ expect x < 777 }}"),
    ),
    Row("statements", limits.STATEMENTS, nested_loops),
    Row("cases", limits.CASES, lambda n: many_tests(n - 1, 1), f"{_RUN} -k works"),
    Row("tests", limits.TESTS, lambda n: many_tests(n - 1, 10), f"{_RUN} -k works"),
    Row("value-size", limits.CONSTANT_SIZE, doubling),
    Row(
        "depth",
        limits.VALUE_DEPTH,
        lambda n: plan(f"let x = []\nrepeat {n - 1} times {{ set x = [x] }}\nexpect count(x) == 1"),
    ),
    Row(
        "digits",
        limits.DIGITS,
        lambda n: plan(f"let x = 1\nset x = 10\nset x = x ** {n - 1}\nexpect x > 1"),
    ),
    Row("runs", limits.RUNS, lambda _: plan(_READ), f"{_RUN} --repeat {{amount}}"),
    Row(
        "cap",
        limits.CAP,
        usual,
        "hunt plans/main.plan -n 1 --runs {amount} --for 2s",
        _INCONCLUSIVE,
    ),
    Row("states", limits.STATES, usual, "recheck {history} --states {amount}"),
    Row(
        "recheck-memory",
        limits.MEMORY,
        usual,
        f"recheck {{history}} --memory {limits.MEMORY.most // 2**20}",
    ),
    Row("recheck-time", limits.TIME_BOUND, usual, "recheck {history} --seconds {amount}"),
    Row(
        "stretch",
        limits.STRETCH,
        lambda _: plan(f"over 1s {{ {_READ} }}"),
        f"{_RUN} --stretch {{amount}}",
    ),
)


def main() -> int:
    rows = {row.name: row for row in ROWS}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("rows", nargs="*", default=list(rows), metavar="ROW[=AMOUNT]")
    parser.add_argument("--seconds", type=int, default=20, help="the cap on a process's CPU time")
    parser.add_argument("--list", action="store_true", help="print the names of the rows")
    options = parser.parse_args()
    if options.list:
        print("\n".join(rows))
        return 0
    wanted = [each.partition("=") for each in options.rows]
    if any(name not in rows for name, _, _ in wanted):
        parser.error("no row has such a name; see --list")
    print("| row | amount | outcome | CPU s | peak MB |\n| --- | ---: | --- | ---: | ---: |")
    worked = [
        attempt(rows[name], int(float(amount or rows[name].limit.most)), options.seconds)
        for name, _, amount in wanted
    ]
    return int(not all(worked))


def attempt(row: Row, amount: int, seconds: int) -> bool:
    """Run and print a row. Return whether it works."""
    with tempfile.TemporaryDirectory(prefix="planc-limits-") as folder:
        root = Path(folder)
        (root / "plans").mkdir()
        (root / "planc.yaml").write_text("backend: sim\n")
        (root / "plans/main.plan").write_text(row.plan(amount))
        (root / "plans/writer.py").write_text(_WRITER)
        shutil.copy(Path(__file__).parent / "growth/store.py", root / "plans")
        if "{history}" in row.command:
            run_capped(root, _RUN, seconds)
        history = next(root.glob("reports/**/history*.jsonl*"), None)
        status, used = run_capped(root, row.command.format(amount=amount, history=history), seconds)
        said = (root / "output").read_text(errors="replace")
    spent = used.ru_utime + used.ru_stime
    # The kernel may report fewer seconds than it has counted against the cap.
    works = status == row.status
    is_stopped = not works and spent > 0.8 * seconds
    outcome = "works" if works else "stopped" if is_stopped else f"exit status {status}"
    cells = (row.name, row.limit.written(amount), outcome, f"{spent:.1f}", used.ru_maxrss // 1024)
    print(f"| {' | '.join(map(str, cells))} |", flush=True)
    if not works and not is_stopped:
        print(said[-1000:], file=sys.stderr, flush=True)
    return works


def run_capped(root: Path, command: str, seconds: int) -> tuple[int, resource.struct_rusage]:
    """Run planc, write the file `output`, and return the exit status and the resources used."""
    with (root / "output").open("wb") as output:
        process = subprocess.Popen(
            [_PLANC, *command.split()],
            cwd=root,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
        )
    resource.prlimit(process.pid, resource.RLIMIT_CPU, (seconds, seconds))
    resource.prlimit(process.pid, resource.RLIMIT_DATA, (MEMORY_CAP, MEMORY_CAP))
    # A run that hangs uses no CPU time.
    watchdog = threading.Timer(3 * seconds, os.kill, (process.pid, signal.SIGTERM))
    watchdog.start()
    _, status, used = os.wait4(process.pid, 0)
    watchdog.cancel()
    process.returncode = os.waitstatus_to_exitcode(status)
    return process.returncode, used


if __name__ == "__main__":
    sys.exit(main())
