"""The share of the judge's conditions whose negation the tests without a server notice.

Each negation runs in a process of its own, and changes no file.
"""

import ast
import subprocess
import sys
from importlib.machinery import SourceFileLoader
from pathlib import Path
from random import Random

import pytest

ROOT = Path(__file__).parents[4]
JUDGE = ROOT / "runtime/planc_runtime/races/judge"
TESTS = ("tests/acceptance/races/test_stored_trials.py", "tests/runtime/races")


def conditions_in(tree: ast.Module) -> list[ast.If | ast.IfExp | ast.While]:
    return [each for each in ast.walk(tree) if isinstance(each, ast.If | ast.IfExp | ast.While)]


def measure(seed: int, count: int) -> int:
    conditions = [
        (file, index, each.test.lineno)
        for file in sorted(JUDGE.glob("*.py"))
        for index, each in enumerate(conditions_in(ast.parse(file.read_text())))
    ]
    noticed = 0
    for file, index, line in Random(seed).sample(conditions, count):
        command = [sys.executable, __file__, str(file), str(index)]
        status = subprocess.run(command, cwd=ROOT, capture_output=True).returncode
        if status not in (pytest.ExitCode.OK, pytest.ExitCode.TESTS_FAILED):
            raise SystemExit(f"{file.name}:{line}: the negation was not tested (status {status})")
        noticed += (is_noticed := status == pytest.ExitCode.TESTS_FAILED)
        print(f"{file.name}:{line}: {'noticed' if is_noticed else 'missed'}", flush=True)
    print(f"{noticed} of {count} noticed, drawn from {len(conditions)} conditions")
    return 0


def run_negated(file: str, index: int) -> int:
    get_code, negated = SourceFileLoader.get_code, list[str]()

    def get_negated_code(loader: SourceFileLoader, name: str) -> object:
        if loader.path != file:
            return get_code(loader, name)
        condition = conditions_in(tree := ast.parse(Path(file).read_text()))[index]
        negated.append(name)
        condition.test = ast.UnaryOp(ast.Not(), condition.test)
        return compile(ast.fix_missing_locations(tree), file, "exec")

    SourceFileLoader.get_code = get_negated_code
    # To rewrite assertions, pytest would load the runtime with a loader of its own.
    options = ["-x", "-q", "--assert=plain", "--timeout=60", "-p", "no:cacheprovider", "-m", "unit"]
    status = pytest.main([*options, *TESTS])
    return status if negated else pytest.ExitCode.INTERNAL_ERROR


if __name__ == "__main__":
    sys.path[0] = str(ROOT)
    raise SystemExit(run_negated(sys.argv[1], int(sys.argv[2])))
