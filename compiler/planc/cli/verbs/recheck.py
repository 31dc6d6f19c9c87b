"""The command `planc recheck`: runs a consistency checker on the recorded operation history of an
earlier run.

The checkers are part of the runtime, so the command delegates to a runtime process.
"""

import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

from planc.cli.arguments import Parser, whole_number
from planc.errors import UsageError
from planc.exit_status import CLEAN, FINDINGS
from planc_vocabulary import limits

MODULE = "planc_runtime.recheck.command"


def main(arguments: Sequence[str]) -> int:
    parser = Parser(
        "recheck",
        "Judge a stored scenario again, or check a history of planc or Jepsen.",
        examples=[
            "planc recheck reports/store/scenarios/test_crash",
            "planc recheck reports/store/scenarios/test_crash/history.jsonl",
            "planc recheck history.edn --property serializable --seconds 600",
        ],
        statuses={
            CLEAN: "the scenario or every history passes",
            FINDINGS: "the scenario or a history fails, or is inconclusive",
        },
    )
    parser.add_argument(
        "history",
        metavar="PATH",
        nargs="?",
        help="a scenario's folder, a history.jsonl, or a Jepsen history",
    )
    parser.section("check")
    parser.option(
        "--property",
        action="append",
        help="the property to check, or `all`; repeatable (default: chosen by the operations)",
    )
    parser.option("--list", action="store_true", help="list the properties and exit")
    parser.option("--model", help="the data type: register, queue, ... or MODULE:FUNCTION")
    parser.option(
        "--option",
        action="append",
        metavar="NAME=VALUE",
        help="a checker option, such as strict=true or ttl=5; repeatable",
    )
    parser.option("--workload", help="check only the operations of this workload")
    parser.section("Jepsen histories")
    parser.option(
        "--keyed",
        choices=("yes", "no"),
        help="whether values are pairs of a key and a value (default: detected)",
    )
    parser.option(
        "--ignore", action="append", metavar="F", help="ignore operations of this name; repeatable"
    )
    parser.section("budget")
    parser.option(
        "--states",
        type=whole_number(1, limits.STATES),
        help="the maximum number of states to visit (default: 10,000,000)",
    )
    parser.option(
        "--seconds", type=whole_number(1, limits.TIME_BOUND), help="the time limit (default: none)"
    )
    parser.option(
        "--memory",
        type=whole_number(1, limits.MEMORY, 2**20),
        metavar="MIB",
        help="the memory limit (default: none)",
    )
    parser.section("output")
    parser.option(
        "--format",
        "--output-format",
        choices=("text", "json"),
        help="json prints a line per verdict (default: text)",
    )
    options = parser.read(arguments)
    if options.list:
        return subprocess.run([sys.executable, "-m", MODULE, "--list"], check=False).returncode
    if options.history is None:
        raise UsageError(
            "no history was given", "planc recheck reports/PLAN/scenarios/TEST/history.jsonl"
        )
    history = Path(options.history)
    if not any(map(Path.is_file, (history, history / "history.jsonl", history / "record.jsonl"))):
        raise UsageError(
            f"there is no history `{history}`",
            "name the folder of a scenario, or reports/PLAN/scenarios/TEST/history.jsonl",
        )
    command = [sys.executable, "-m", MODULE, str(history)]
    for name in ("model", "workload", "keyed", "states", "seconds", "memory", "format"):
        if (value := getattr(options, name)) is not None:
            command += [f"--{name}", str(value)]
    for name in ("property", "option", "ignore"):
        for value in getattr(options, name) or ():
            command += [f"--{name}", value]
    return subprocess.run(command, check=False).returncode
