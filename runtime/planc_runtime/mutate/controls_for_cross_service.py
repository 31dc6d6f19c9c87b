"""Derivation of the deliberate defects that an invariant across services must detect.

The defects of `appears` act on the operation that it names. `false-failures` needs a workload, and
is not tried with `per`.
"""

from planc_runtime.mutate.detection_requirement_types import (
    CheckedPart,
    Requirement,
    Requirements,
)
from planc_runtime.mutate.run_interface import Run
from planc_runtime.plan.statements.cross_service import Agrees, Appears
from planc_vocabulary.controls.argument_parser import ControlSettings
from planc_vocabulary.controls.conditions import CONDITIONS, SOMETIMES
from planc_vocabulary.controls.controls_by_property import CROSS_SERVICE_CONTROLS, RETRY_CONTROL


def cross_service_requirements(expectation: Appears | Agrees, run: Run) -> Requirements:
    if isinstance(expectation, Agrees):
        intercepted = any(step.kind != "exec" for step in (expectation.first, expectation.second))
        items = (
            Requirement(ControlSettings(name), relevant=intercepted)
            for name in CROSS_SERVICE_CONTROLS["agrees with"]
        )
        return Requirements(tuple(items), "no control changes the output of `exec`", (SOMETIMES,))
    selection = expectation.operations
    has_load = any(
        selection.name in each.client.operations_within(name)
        for each in run.workloads
        if each.client is selection.client
        for name in each.sent
    )
    relevant = {
        # Without an earlier response to copy, a dropped request gets no id.
        "dropped-writes": has_load or not expectation.ids_from_results,
        # A call must succeed, and another attempt with the same id explains a refused one's row.
        "false-failures": has_load and not expectation.shared_ids,
    }
    operations = frozenset({f"{selection.client.name}.{selection.name}"})
    workloads = frozenset([selection.workload.name] if selection.workload else [])
    items = (
        Requirement(
            ControlSettings(name, operations=operations),
            CheckedPart(workloads, selection.name),
            relevant=relevant.get(name, True),
        )
        for name in CROSS_SERVICE_CONTROLS[expectation.times]
    )
    retries = Requirement(
        ControlSettings(RETRY_CONTROL, operations=operations),
        relevant=expectation.shared_ids and expectation.at_most_once,
    )
    # With `per`, another attempt of the same request makes up for one that a rare defect hits.
    conditions = tuple(CONDITIONS) if has_load and not expectation.shared_ids else ()
    return Requirements((*items, retries), conditions=conditions)
