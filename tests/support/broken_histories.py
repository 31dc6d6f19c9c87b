"""Seeded histories that are well formed, and that a store with a bug could have produced."""

import random
from collections.abc import Callable, Iterator
from dataclasses import replace

from planc_runtime.checkers.linearizable.model_registry import MODELS
from planc_runtime.history import History, Operation, Outcome
from support.histories import Shape, history, op, valid_history
from support.isolation import scribbled_transactions

Family = Callable[[random.Random], History]
_ANSWERING = ("read", "final_read", "contains", "dequeue", "pop")


def of_model(model: str, *kinds: str, values: int | None = None, final: str = "") -> Family:
    """Return valid histories of a model, in which one answer or one outcome is then changed."""

    def generate(rng: random.Random) -> History:
        size, keys = rng.randrange(2, 14), rng.choice((1, 1, 2))
        shape = Shape(3, size, keys, values, rng.choice((0.0, 0.2)), kinds, hits=0.8)
        made = list(valid_history(rng, MODELS[model], shape))
        if final:
            made += _final_reads(rng, made, final, [] if model in ("set", "list") else None)
        _damage(rng, made)
        return history(*(replace(each, index=-1) for each in made))

    return generate


def _final_reads(
    rng: random.Random, made: list[Operation], verb: str, empty: object
) -> Iterator[Operation]:
    """Each node returns some earlier answer, and a drain finds nothing more."""
    at = max(each.completed or each.invoked for each in made) + 10
    for key in sorted({each.args[0] for each in made}):
        answers = [e.value for e in made if e.f == "read" and e.args[0] == key and e.succeeded]
        for node in ("n1", "n2"):
            at += 1
            value = rng.choice(answers[-2:] or [empty])
            yield op(99, verb, key, at=(at, at + 0.5), value=value, node=node)


def _damage(rng: random.Random, made: list[Operation]) -> None:
    answers = [each for each in made if each.f in _ANSWERING and each.succeeded]
    refused = [each for each in made if each.outcome is Outcome.FAIL]
    if refused and rng.random() < 0.3:
        rng.choice(refused).outcome = Outcome.OK
    elif rng.random() < 0.1:
        rng.choice(made).outcome = Outcome.FAIL
    elif answers:
        wrong = rng.choice(answers)
        match wrong.value:
            case bool():
                wrong.value = not wrong.value
            case []:
                wrong.value = [rng.choice(made).args[-1]]
            case [first, *rest]:
                wrong.value = rng.choice((rest, [*rest, first], [first, first, *rest], [], [77]))
            case _:
                written = [each.args[-1] for each in made if each.args[1:]]
                wrong.value = rng.choice([None, *written, *(each.value for each in answers)])


def _in_turn(rng: random.Random) -> Iterator[tuple[int, tuple[float, float]]]:
    """Yield the client and the times of operations that overlap a little."""
    for step in range(rng.randrange(2, 10)):
        yield step % 3, (step, step + rng.choice((0.5, 0.5, 1.5)))


def counters(rng: random.Random) -> History:
    made, total = [], 0
    for client, at in _in_turn(rng):
        if rng.random() < 0.6:
            made.append(op(client, "increment", "c", 1, at=at))
            total += rng.choice((1, 1, 1, 1, 0, 2))
        else:
            made.append(op(client, "read", "c", at=at, value=total))
    return history(*made, op(9, "final_read", "c", at=(20, 21), value=total))


def ids(rng: random.Random) -> History:
    return history(*(op(p, "generate", at=at, value=rng.randrange(9)) for p, at in _in_turn(rng)))


def banks(rng: random.Random) -> History:
    made, balances = [], {"a": 10, "b": 10}
    for client, at in _in_turn(rng):
        if rng.random() < 0.5:
            made.append(op(client, "transfer", "a", "b", 1, at=at))
            balances = {"a": balances["a"] - 1, "b": balances["b"] + (rng.random() < 0.7)}
        else:
            made.append(op(client, "read", at=at, value=balances))
    return history(*made)


def locks(rng: random.Random) -> History:
    made, holders, token = [], set[int](), 0
    for client, at in _in_turn(rng):
        if client in holders:
            holders.remove(client)
            made.append(op(client, "release", "lock", at=at))
        elif not holders or rng.random() < 0.3:
            holders.add(client)
            token += rng.choice((1, 1, 1, 0, -1))
            made.append(op(client, "acquire", "lock", at=at, value=token + 10))
    return history(*made)


def watches(rng: random.Random) -> History:
    written = range(1, rng.randrange(3, 7))
    made = [op(0, "write", "k", each, at=(each, each + 0.5)) for each in written]
    seen = [each for each in written if rng.random() < 0.8]
    seen.insert(rng.randrange(len(seen) + 1), rng.choice(written))
    return history(*made, op(1, "watch", "k", at=(0, 20), value=seen))


def transactions(rng: random.Random) -> History:
    return scribbled_transactions(rng, lists=rng.random() < 0.5)


REGISTERS = (
    of_model("register", "read", "write", "cas", final="final_read"),
    of_model("register", "read", "cas"),
    of_model("register", "read", "read", "write"),
    of_model("register", "read", "write", "cas", values=3),
)
SETS = (
    of_model("set", "add", "read", final="final_read"),
    of_model("set", "add", "remove", "contains", values=3),
)
LISTS = (of_model("list", "append", "read", final="final_read"),)
QUEUES = (
    of_model("queue", "enqueue", "dequeue", final="dequeue"),
    of_model("queue", "enqueue", "enqueue", "dequeue"),
)
STACKS = (of_model("stack", "push", "pop"),)
