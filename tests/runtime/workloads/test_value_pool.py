"""Operations that refer to earlier values use values that were actually written."""

import itertools
import random
from typing import Any

from planc_runtime.workloads.operation_generator import GeneratedOperation, OperationGenerator
from planc_runtime.workloads.spec import KeySpace, LoadSpec, OperationShape


def drawn(operations: dict[str, tuple[str, ...]], count: int = 400) -> list[GeneratedOperation]:
    """Generate operations that all succeed."""
    shapes = {name: OperationShape(name, parameters) for name, parameters in operations.items()}
    mix = dict.fromkeys(shapes, 1 / len(shapes))
    spec = LoadSpec("load", shapes, mix, keys=KeySpace(3))
    arguments = OperationGenerator(spec, random.Random(1), itertools.count(1))
    made = []
    for _ in range(count):
        made.append(arguments.next(0))
        if arguments.needs_replies:
            arguments.record_success(made[-1], True)
    return made


def met(made: list[GeneratedOperation], by: str, brings: str) -> tuple[int, int]:
    """Count the operations of a name that reuse another's arguments, and all of that name."""
    before: set[Any] = set()
    found = []
    for kind, args in made:
        if kind.name == brings:
            before.add(args)
        if kind.name == by:
            found.append(args in before)
    return sum(found), len(found)


def test_removed_and_queried_elements_were_mostly_added() -> None:
    made = drawn(
        {"add": ("k", "element"), "remove": ("k", "element"), "contains": ("k", "element")}
    )
    for name in ("remove", "contains"):
        hits, all_of_them = met(made, name, "add")
        assert 0.6 * all_of_them < hits < all_of_them
    removed = [args for kind, args in made if kind.name == "remove"]
    assert len(set(removed)) < len(removed), "some are removed twice"
    added = [args for kind, args in made if kind.name == "add"]
    assert len(set(added)) == len(added)


def test_operations_of_other_names_refer_by_the_name_of_a_parameter() -> None:
    made = drawn({"pay": ("payment",), "refund": ("payment",), "report": ("reason",)})
    hits, all_of_them = met(made, "refund", "pay")
    assert hits > 0.6 * all_of_them
    reports = [args for kind, args in made if kind.name == "report"]
    assert len(set(reports)) == len(reports)


def test_values_are_shared_across_keys_if_one_operation_has_no_key() -> None:
    made = drawn({"pay": ("key", "payment"), "refund": ("payment",)})
    paid = {args[1] for kind, args in made if kind.name == "pay"}
    refunds = [args[0] for kind, args in made if kind.name == "refund"]
    assert sum(each in paid for each in refunds) > 0.6 * len(refunds)


def test_writes_that_checkers_know_always_use_new_values() -> None:
    made = drawn({"write": ("k", "v"), "enqueue": ("queue", "v"), "read": ("k",)})
    written = [args[-1] for kind, args in made if kind.name != "read"]
    assert len(set(written)) == len(written)
