"""Export of one scenario as a standalone pytest module, for `planc eject`.

The module has no generated-code header and no references to its plan, so planc never overwrites it.
"""

import re

from planc import model as m
from planc.emit.module_renderer import emit

_MARK = re.compile(r"^(?:\n +| *)# .*:\d+\n", re.MULTILINE)
"""A source mark, with the blank line that precedes it inside a function."""


def eject(plan: m.Plan, scenario: m.Scenario, path: str) -> str:
    """Return the module for one scenario. `path` is its destination, relative to the root."""
    single_scenario_plan = plan.changed(
        path=path, scenarios=(scenario,), declarations=_dependencies(plan, scenario), allows=()
    )
    # Stated facts would be stale after the first edit, so the runtime derives them from the body.
    module = emit(single_scenario_plan, states_facts=False)
    lines = _MARK.sub("", module.text).splitlines(keepends=True)
    return "".join(lines[2:]).replace("\n\n\n\n", "\n\n\n").lstrip("\n")


def _dependencies(plan: m.Plan, scenario: m.Scenario) -> tuple[m.AnyDeclaration, ...]:
    """Return the declarations that a scenario depends on, in the plan's order."""
    keys = {*m.references(scenario), *scenario.clusters, *scenario.mocks}
    pending = list(keys)
    declared = {each.key: each for each in plan.declarations}
    while pending:
        key = pending.pop()
        new_keys = set(m.references(declared[key])) - keys if key in declared else set()
        keys |= new_keys
        pending += new_keys
    return tuple(each for each in plan.declarations if each.key in keys)
