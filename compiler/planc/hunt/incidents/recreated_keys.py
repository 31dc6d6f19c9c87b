"""The steps that delete keys, and create one again, while a node is away from its store.

A load seldom leaves that behind, because its next write of the key repairs the node's copy. These
keys are new, and nothing changes them afterwards, so the plan's checks see what the node has kept.
"""

from collections.abc import Iterator, Sequence

from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.scenarios.fault_model import FaultModel
from planc.hunt.scenarios.sent_operations import SentOperation
from planc.vocabulary.incident_definition import duration_text
from planc.vocabulary.incident_steps import REJOIN

_ROLES = {"write": {"key", "value"}, "delete": {"key"}, "read": {"key"}}
_ZEROS = {"recreated": "0", "deleted": "00"}
"""The history has a call only if its key looks like the load's, and the load writes no such zeros.
Numbers from 1000 would count as reserved keys."""
_SPREAD = 500
"""Milliseconds in which a change reaches the nodes that are not away."""


def can_recreate_keys(base: BaseScenario, victim: FaultModel) -> bool:
    """Return whether the load deletes keys, and can do so without the victim's first node."""
    operations = _operations(base)
    if not (victim.dependencies and operations):
        return False
    return _called(base, operations).nodes[-1] != victim.nodes[0]


def recreation_steps(
    base: BaseScenario, victim: FaultModel, length: int, faults: Sequence[str]
) -> Iterator[str]:
    """Yield the statements. The first of the faults lasts for `length`, and the others end it."""
    operations = _operations(base)
    called = _called(base, operations)

    def call(result: str, verb: str, fate: str, node: str = called.nodes[-1]) -> str:
        operation = operations[verb]
        key = f'"{operation.key_name}-{_ZEROS[fate]}{{key_number}}"'
        arguments = ", ".join(key if e == "key" else "unique_number()" for e in operation.roles)
        # With `let`, a call may fail. The history has its outcome.
        return (
            f"let {fate}_{result} = call {operation.client}.{operation.name}({arguments}) on {node}"
        )

    fates, spread = tuple(_ZEROS), f"wait {duration_text(_SPREAD)}"
    half = f"wait {duration_text(length // 2)}"
    yield "let key_number = unique_number() % 900 + 100"
    yield from (call("first_write", "write", each) for each in fates)
    yield spread
    if called is victim:
        yield from (call("early_read", "read", each, victim.nodes[0]) for each in fates)
    yield from (faults[0], half, *(call("removal", "delete", each) for each in fates))
    yield from (spread, call("second_write", "write", "recreated"), half, *faults[1:])
    yield from (f"heal {victim.cluster}", f"wait {duration_text(REJOIN)}")


def _operations(base: BaseScenario) -> dict[str, SentOperation]:
    """Return the operations by verb, of the first workload that has them all."""
    by_workload: dict[str, dict[str, SentOperation]] = {}
    for each in base.operations:
        if set(each.roles) == _ROLES.get(each.verb) and each.client:
            by_workload.setdefault(each.workload, {}).setdefault(each.verb, each)
    return next((each for each in by_workload.values() if each.keys() == _ROLES.keys()), {})


def _called(base: BaseScenario, operations: dict[str, SentOperation]) -> FaultModel:
    called = [each for each in base.fault_models if each.is_called]
    return next((e for e in called if e.cluster == operations["write"].cluster), called[0])
