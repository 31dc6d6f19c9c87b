"""Commands for the corpus. Run them from the root of the repository."""

import argparse
import difflib
import os
import subprocess
import sys
from pathlib import Path

from . import negations, store, yields


def judge(words: list[str], *, accepts: bool) -> int:
    chosen = [name for name in store.names() if all(each in name for each in words)]
    changed = 0
    for name in chosen:
        file = store.results_file(name)
        before, now = file.read_text(), store.results_text(name)
        changed += now != before
        lines = (each.splitlines(keepends=True) for each in (before, now))
        sys.stdout.writelines(difflib.unified_diff(*lines, name, "today's rules", n=0))
        if accepts:
            file.write_text(now)
    print(f"{changed} of {len(chosen)} records have other results")
    return int(changed > 0 and not accepts)


def record(arguments: list[str]) -> int:
    tests = Path(__file__).parents[1]
    command = [sys.executable, "-m", "pytest", str(tests), "-m", "system", *arguments]
    return subprocess.call(command, env=os.environ | {store.RECORDS: "1"})


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    judging = commands.add_parser("judge", help="judge the stored trials, and show what changes")
    judging.add_argument("words", nargs="*", help="only the records whose names have these")
    judging.add_argument("--accept", action="store_true", help="store the new results")
    commands.add_parser("record", help="run the live tests; further arguments go to pytest")
    commands.add_parser("yield", help="count what each kind of trial has found and has cost")
    negating = commands.add_parser("negate", help="count the negated conditions that tests notice")
    negating.add_argument("--seed", type=int, required=True)
    negating.add_argument("--count", type=int, default=30)
    options, others = parser.parse_known_args()
    if options.command == "record":
        return record(others)
    parser.parse_args()
    if options.command == "yield":
        print(*yields.lines(), sep="\n")
        return 0
    if options.command == "negate":
        return negations.measure(options.seed, options.count)
    return judge(options.words, accepts=options.accept)


raise SystemExit(main())
