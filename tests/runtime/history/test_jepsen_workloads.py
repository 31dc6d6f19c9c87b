"""`planc recheck` on generated Jepsen histories, against the definitions of Jepsen's checkers."""

import json
import random
from collections import Counter
from collections.abc import Callable, Generator, Iterator
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.recheck.command import main

PUBLIC = Path(__file__).parents[4] / "shared" / "cases"
Event = tuple[int, str, str, Any]
"""Process, type, f, value."""
Recheck = Callable[..., dict[str, Any]]


def edn(value: Any, rng: random.Random) -> str:
    if isinstance(value, frozenset):
        items = sorted(edn(each, rng) for each in value)
        return f"#{{{' '.join(rng.sample(items, len(items)))}}}"
    if isinstance(value, list):
        return f"[{' '.join(edn(each, rng) for each in value)}]"
    return "nil" if value is None else json.dumps(value)


def text_of(events: list[Event], rng: random.Random) -> str:
    form = rng.choice(["{{:process {}, :type :{}, :f :{}, :value {}}}\n", "{}\t:{}\t:{}\t{}\n"])
    return "".join(form.format(*event[:3], edn(event[3], rng)) for event in events)


@pytest.fixture
def recheck(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> Recheck:
    def run(history: list[Event] | str, *options: str) -> dict[str, Any]:
        path = tmp_path / "history"
        rng = random.Random(len(history))
        path.write_text(history if isinstance(history, str) else text_of(history, rng))
        status = main([str(path), "--format", "json", *options])
        out, err = capsys.readouterr()
        return {"result": "refused", "measured": err} if status == 2 else json.loads(out)

    return run


def done(
    process: int, f: str, value: Any = None, result: Any = ..., end: str = "ok"
) -> list[Event]:
    return [(process, "invoke", f, value), (process, end, f, value if result is ... else result)]


def interleaved(clients: list[Iterator[Event | None]], rng: random.Random) -> list[Event]:
    """Run clients step by step; a step of None changes the system and records nothing."""
    events = []
    while clients:
        client = rng.choice(clients)
        if (step := next(client, ...)) is ...:
            clients.remove(client)
        elif step is not None:
            events.append(step)
    return events


def queue_history(rng: random.Random) -> list[Event]:
    """Return a history of a correct queue that ends with one or two drains."""
    queue: list[int] = []

    def producer(process: int) -> Generator[Event | None]:
        for value in range(process * 10, process * 10 + rng.randint(1, 3)):
            yield process, "invoke", "enqueue", value
            end = rng.choice(["ok"] * 6 + ["fail", "info"])
            if end == "ok" or (end == "info" and rng.random() < 0.5):
                queue.append(value)
            yield None
            yield process, end, "enqueue", value
            if end == "info":
                return

    def consumer(process: int) -> Generator[Event | None]:
        yield process, "invoke", "dequeue", None
        yield process, "ok", "dequeue", queue.pop(0) if queue else None

    def drainer(process: int) -> Generator[Event | None]:
        yield process, "invoke", "drain", None
        found = []
        while queue:
            found.append(queue.pop(0))
            yield None
        yield process, "ok", "drain", found

    load = done(9, "enqueue", 90)
    queue.append(90)
    load += interleaved([producer(7), producer(3), consumer(5)], rng)
    return load + interleaved([drainer(n) for n in range(rng.randint(1, 2))], rng)


def total_queue(events: list[Event]) -> bool:
    """Every acknowledged element comes out, and no element that was not attempted."""
    enqueues = Counter((kind, value) for _, kind, f, value in events if f == "enqueue")
    oks = [(f, value) for _, kind, f, value in events if kind == "ok"]
    out = {value for f, value in oks if f == "dequeue"} - {None}
    out |= {each for f, value in oks if f == "drain" for each in value}
    lost = {value for f, value in oks if f == "enqueue"} - out
    return not lost and all(enqueues["invoke", each] > enqueues["fail", each] for each in out)


@pytest.mark.parametrize("seed", range(40))
def test_queues_with_drains(recheck: Recheck, seed: int) -> None:
    rng = random.Random(seed)
    events = queue_history(rng)
    assert recheck(events)["result"] == "passed"
    drained = events[-1][3]
    if seed % 3 == 1:
        drained.append(rng.choice([99, 32, 72]))
    elif seed % 3 == 2 and drained:
        drained.pop(rng.randrange(len(drained)))
    everything = [each for _, kind, f, v in events if (kind, f) == ("ok", "drain") for each in v]
    everything += [v for _, kind, f, v in events if (kind, f) == ("ok", "dequeue")]
    if len(set(everything)) == len(everything):  # Jepsen tolerates duplicates, planc does not.
        expected = "passed" if total_queue(events) else "failed"
        assert recheck(events, "--property", "queue-total")["result"] == expected


def test_the_order_of_a_drain_counts_unless_it_is_a_set(recheck: Recheck) -> None:
    filled = done(0, "enqueue", 2) + done(0, "enqueue", 1)
    results = [[2, 1], [1, 2], frozenset({1, 2})]
    found = [recheck(filled + done(1, "drain", None, each))["result"] for each in results]
    assert found == ["passed", "failed", "passed"]


@pytest.mark.parametrize(("end", "result"), [("info", "inconclusive"), ("fail", "failed")])
def test_a_crashed_drain_may_have_removed_everything(
    recheck: Recheck, end: str, result: str
) -> None:
    events = [each for value in range(4) for each in done(0, "enqueue", value)]
    events += done(1, "drain", end=end) + done(2, "drain", None, [3])
    assert recheck(events, "--property", "queue-total")["result"] == result
    assert (recheck(events)["result"] == "failed") == (result == "failed")


def test_a_list_is_one_message_and_keys_name_queues(recheck: Recheck) -> None:
    lists = done(0, "enqueue", [1, 2]) + done(0, "enqueue", [3]) + done(1, "dequeue", None, [1, 2])
    lists += done(1, "drain", None, [[3]])
    keyed = done(0, "enqueue", ["a", 1]) + done(1, "drain", ["a", None], ["a", [1]])
    for events in (lists, keyed):
        assert recheck(events, "--property", "queue-total")["result"] == "passed"


@pytest.mark.parametrize("seed", range(40))
def test_counters_start_at_zero(recheck: Recheck, seed: int) -> None:
    """A read lies between the acknowledged adds and those that may have happened."""
    rng, events, low, high = random.Random(seed), [], 0, 0
    for process in range(rng.randint(1, 3)):
        amount, end = rng.randint(1, 5), rng.choice(["ok", "fail", "fail", "info"])
        events += done(process, "add", amount, end=end)
        low, high = low + amount * (end == "ok"), high + amount * (end != "fail")
    read = rng.choice([low, high, low - 1, high + 1, high + 5])
    events += done(8, "read", None, read)
    for options in ((), ("--property", "counter-total")):
        assert (recheck(events, *options)["result"] == "failed") == (not low <= read <= high)


@pytest.mark.parametrize("seed", range(15))
def test_sets_in_any_order(recheck: Recheck, seed: int) -> None:
    rng = random.Random(seed)
    pool = [1, 2, 10, "a", frozenset({1, 2, 3}), frozenset({"x", frozenset({4, 5})})]
    first, second = (frozenset(rng.sample(pool, rng.randint(2, 4))) for _ in range(2))
    written = done(0, "write", first)
    assert recheck(written + done(1, "read", None, first))["result"] == "passed"
    assert (recheck(written + done(1, "read", None, second))["result"] == "passed") == (
        first == second
    )


def test_the_last_read_of_a_set_proves_something(recheck: Recheck) -> None:
    events = done(0, "add", 1) + done(1, "read", None, frozenset({1})) + done(0, "add", 2)
    found = recheck(events + done(1, "read", None, frozenset({1, 2})), "--property", "set-total")
    assert found["result"] == "passed"
    assert "2 of 2 missing elements" in found["measured"]


def test_evidence_has_the_process_numbers_of_the_file(recheck: Recheck) -> None:
    events = done(12, "write", 1) + done(0, "write", 2) + done(5, "read", None, 1)
    for text in {text_of(events, random.Random(seed)) for seed in range(8)}:
        assert "client 5 read() = 1 although client 0" in recheck(text)["measured"]


def test_what_is_left_out_or_renamed_is_noted(recheck: Recheck) -> None:
    text = (
        "{:process 4 :type :invoke :f :write :value 1} {:process 4 :type :ok :f :write :value 1}"
        "{:process :nemesis :type :info :f :start}"
        "{:process :ann :type :invoke :f :stats} {:process :ann :type :ok :f :stats :value 3}"
        "{:process :bo :type :invoke :f :peek} {:process :bo :type :fail :f :peek}"
    )
    assert "the operation `stats`" in recheck(text)["measured"]
    assert recheck(text, "--ignore", "stats")["notes"] == [
        "1 event of the nemesis was left out",
        "2 events of `stats` were left out",
        "process bo is client 5",
        "`peek` was left out: it always failed (1 in all)",
    ]


@pytest.mark.parametrize(
    ("events", "name"),
    [
        (done(0, "send", [["send", "a", 1]], [["send", "a", [0, 1]]]), "`kafka`"),
        (done(0, "txn", [["poll"], ["send", "a", 1]]), "`kafka`"),
        (done(0, "subscribe", ["a"]), "`kafka`"),
        (done(0, "write", 1) + done(1, "read", None, frozenset({1})), "`comments`"),
        (done(0, "add", 1) + done(0, "clear") + done(1, "read", None, []), "`clear`"),
        (done(0, "txn", [["w", "x", 1], ["delete", "x"]]), "`delete`"),
        (done(0, "txn", [[[1], 2]]), "`txn`"),
        (done(0, "cas", 5), "`cas`"),
        (done(0, "transfer", 5), "`transfer`"),
    ],
)
@pytest.mark.parametrize("options", [(), ("--property", "all"), ("--property", "queue-total")])
def test_other_workloads_are_refused_by_name(
    recheck: Recheck, events: list[Event], name: str, options: tuple[str, ...]
) -> None:
    found = recheck(events, *options)
    assert found["result"] == "refused"
    assert name in found["measured"]


def test_a_line_of_a_log_that_cannot_be_read_is_not_dropped(recheck: Recheck) -> None:
    found = recheck("0\t:invoke\t:write\t1\nann\t:invoke\t:write\t2\n")
    assert "line 2 is an operation" in found["measured"]


@pytest.mark.parametrize(
    ("name", "options", "result"),
    [
        ("specs/public/elle-cli-set_full.edn", (), "refused"),
        ("specs/public/elle-cli-set_full.edn", ("--keyed", "no"), "failed"),
        ("specs/public/elle-cli-counter.edn", (), "inconclusive"),
        ("histories/foreign/comments.edn", (), "refused"),
        ("histories/foreign/etcd_067.log", (), "passed"),
        ("histories/foreign/etcd_097.log", (), "failed"),
        ("histories/foreign/memstress3-32.edn", (), "passed"),
        ("histories/foreign/elle-cli-bank.json", (), "failed"),
    ],
)
def test_public_histories(
    recheck: Recheck, name: str, options: tuple[str, ...], result: str
) -> None:
    if not (PUBLIC / name).exists():
        pytest.skip("the samples of other projects are not beside this one")
    assert recheck((PUBLIC / name).read_text(), *options)["result"] == result
