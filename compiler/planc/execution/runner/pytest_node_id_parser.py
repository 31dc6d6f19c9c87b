"""Parser for command-line arguments that select single tests, such as
`plans/x.plan::test_name[case]`.
"""

import os
from collections.abc import Sequence
from pathlib import Path

from planc.errors import UsageError, suggestion
from planc.execution.runner.selection import MARK
from planc.project.project import Compiled


def without_tests(arguments: Sequence[str]) -> list[str]:
    """Return the distinct paths of the arguments, without their test names."""
    return list(dict.fromkeys(argument.partition(MARK)[0] for argument in arguments))


def chosen_tests(arguments: Sequence[str], compiled: Compiled, root: Path) -> list[str]:
    """Return the named tests, with the paths of their plans relative to the project.

    If a plan is also named without a test, all of its tests run.
    """
    sources = {os.path.realpath(root / plan.source): plan for plan in compiled.plans}
    found = []
    for argument in arguments:
        path, _, test = argument.partition(MARK)
        plan = sources.get(os.path.realpath(path))
        if not test or path in arguments or plan is None:
            continue
        known = [scenario.test for scenario in plan.scenarios]
        function = test.partition("[")[0]
        if function not in known:
            raise UsageError(
                f"`{path}` has no test `{function}`",
                suggestion(function, known, f"its tests: {', '.join(known)}"),
            )
        found.append(f"{plan.source}{MARK}{test}")
    return found
