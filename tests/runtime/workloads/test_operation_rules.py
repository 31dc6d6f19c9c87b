"""Workload rules that preserve evidence: held keys, reserved elements and fencing tokens."""

import itertools
import random
from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.workloads.operation_generator import OperationGenerator
from planc_runtime.workloads.spec import KeySpace, LoadSpec, OperationShape, Reservation

Sent = tuple[int, str, tuple[Any, ...]]


def sent(
    operations: dict[str, tuple[str, ...]],
    serve: Callable[..., Any],
    count: int = 200,
    **fields: Any,
) -> list[Sent]:
    """Let three clients take turns against a function; each step takes a tenth of a second."""
    shapes = {name: OperationShape(name, parameters) for name, parameters in operations.items()}
    spec = LoadSpec("k", shapes, dict.fromkeys(shapes, 1 / len(shapes)), keys=KeySpace(1), **fields)
    made: list[Sent] = []
    arguments = OperationGenerator(
        spec, random.Random(1), itertools.count(1), lambda: len(made) / 10
    )
    for process in itertools.islice(itertools.cycle(range(3)), count):
        kind, args = drawn = arguments.next(process)
        made.append((process, kind.name, args))
        arguments.ended(drawn, process, Reply(Outcome.OK, serve(process, kind.name, *args)))
    return made


def test_a_key_is_not_written_while_its_reads_are_behind() -> None:
    values: dict[str, Any] = {}
    steps = itertools.count()

    def serve(process: int, name: str, key: str, value: Any = None) -> Any:
        lags = 50 <= next(steps) < 100
        if name == "write":
            values[key] = value
        return None if lags else values.get(key)

    register = {"read": ("k",), "write": ("k", "v")}
    made = sent(register, serve, reservation=Reservation(1000, 1999))
    miss = next(step for step in range(50, 100) if made[step][1] == "read")

    def written(part: list[Sent]) -> set[str]:
        return {args[0] for _, name, args in part if name == "write"}

    assert "k-0" in written(made[:50]) & written(made[110:])
    assert "k-0" not in written(made[miss:100])


@pytest.mark.parametrize("error", [Reply(Outcome.UNKNOWN), Reply(Outcome.FAIL, None, "400")])
@pytest.mark.parametrize("has_fixed_keys", [False, True])
def test_only_a_node_that_accepts_writes_can_reject_reserved_keys(error, has_fixed_keys):
    reservation = Reservation(1000, 1999)
    shapes = {"write": OperationShape("write", ("k", "v"))}
    spec = LoadSpec("k", shapes, {"write": 1.0}, keys=KeySpace(1), reservation=reservation)
    arguments = OperationGenerator(spec, random.Random(1), itertools.count(1), lambda: 0.0)

    def write(node):
        key, _ = (op := arguments.next(node))[1]
        is_stored = node == 0 and (key == "k-0" or not has_fixed_keys)
        reply = Reply(Outcome.OK) if is_stored else replace(error, fields={"status": 400})
        return op, node, replace(reply, node=f"n{node}")

    # Node 0 leads. Each of its writes makes a reserved write due, which the next client sends.
    first, second = write(0), write(1)
    arguments.ended(*second)
    arguments.ended(*first[:2], Reply(Outcome.UNKNOWN, node="n0"))
    for node in (0, 1) * 20:
        arguments.ended(*write(node))
    assert not reservation.rejected

    for _ in range(20):
        arguments.ended(*write(0))
    assert bool(reservation.rejected) == has_fixed_keys


def test_some_elements_are_never_removed() -> None:
    operations = {"add": ("k", "v"), "remove": ("k", "v"), "contains": ("k", "v")}

    def first_is_removed(**fields: Any) -> bool:
        made = sent(operations, lambda *_: True, 2000, **fields)
        first = next(args for _, name, args in made if name == "add")
        return any(name == "remove" and args == first for _, name, args in made)

    assert first_is_removed()
    assert not first_is_removed(reservation=Reservation(1000, 1999, sampled=False))


def test_writes_carry_the_tokens_of_their_own_client_and_old_ones_too() -> None:
    tokens = itertools.count(1)
    granted: dict[int, list[int]] = {0: [], 1: [], 2: []}
    ages = set()

    def serve(process: int, name: str, *args: Any) -> Any:
        if name == "acquire":
            granted[process].append(next(tokens))
            return {"token": granted[process][-1]}
        ages.add(granted[process][::-1].index(args[-1]))
        return None

    sent({"acquire": ("lock", "owner"), "write": ("k", "v", "token")}, serve, grants={})
    assert ages == {0, 1}


@pytest.mark.parametrize("verb", ["write", "add"])
def test_a_flow_may_end_as_another_process_than_it_began(verb: str) -> None:
    def drawn(*, renews: bool) -> list[tuple[Any, ...]]:
        operations = {"read": ("k",), verb: ("k", "v")} | (
            {"remove": ("k", "v")} if verb == "add" else {}
        )
        shapes = {name: OperationShape(name, each) for name, each in operations.items()}
        reservation = Reservation(1000, 1999, sampled=verb == "write")
        mix = dict.fromkeys(shapes, 1 / len(shapes))
        spec = LoadSpec("k", shapes, mix, keys=KeySpace(1), reservation=reservation)
        made: list[tuple[Any, ...]] = []
        arguments = OperationGenerator(
            spec, random.Random(1), itertools.count(1), lambda: len(made) / 10
        )
        process = 0
        for _ in range(200):
            made.append((op := arguments.next(process))[1])
            if renews:
                arguments.replaced(process, process := process + 1)
            arguments.ended(op, process, Reply(Outcome.OK))
        return made

    assert drawn(renews=True) == drawn(renews=False)
