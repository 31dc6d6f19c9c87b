"""Tests that every amount has a limit, however the plan computes the value."""

import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from planc.cli.main import main
from planc.diagnostics import Diagnostic
from planc.vocabulary.reference import page
from planc_vocabulary import limits
from planc_vocabulary.limits import Limit

Found = Callable[[str], list[Diagnostic]]


def load(lines: str, step: str = "run w for 1s") -> str:
    return f'workload w on store {{\n  client kv\n{lines}\n}}\nscenario "a" {{ {step} }}'


def steps(body: str, before: str = "", loops: str = "") -> str:
    return f'{before}\nscenario "a" {loops} {{\n{body}\n}}'


def doubled(first: str, then: str) -> str:
    return "\n".join([first, *(then.format(i=i, h=i - 1) for i in range(1, 45))])


THOUSAND = f"let many = {list(range(1000))}"
TOO_LARGE: list[tuple[Limit, str]] = [
    (limits.CLIENTS, load("clients 100000000")),
    (limits.CLIENTS, "let a = 10000\nlet b = [a * a]\n" + load("clients b[0]")),
    (limits.CLIENTS, load("clients max(1, 100000000)")),
    (limits.CLIENTS, load("clients if true then 100000000 else 1")),
    (limits.CLIENTS, load("clients 100000", "run w, load for 1s")),
    (limits.PROCESSES, load("processes 5000")),
    (limits.RATE, load("rate 1000000000/s")),
    (limits.RATE, load("rate 1/s to 1000000000/s over 1h")),
    (limits.RATE, steps("run load for 1s at r * 1000", loops="for r in [1/s, 1000000/s]")),
    (limits.RATE, steps("for r in [1/s, 1000000000/s] find largest { run load for 1s at r }")),
    (limits.KEYS, load("keys 10000000000000 uniform")),
    (limits.RANKED_KEYS, load("keys 1000000000 zipf")),
    (limits.OPERATIONS, load("operations 10000000000")),
    (limits.OPERATIONS, load("rate 1000000/s", "run w for 1h")),
    (limits.LOAD_VALUE_SIZE, load("values size 1KiB..100GiB")),
    (limits.BYTES_IN_FLIGHT, load("clients 10000\nvalues size 32MiB")),
    (limits.BYTES_WRITTEN, load("operations 10000000\nvalues size 10MiB", "run w")),
    (limits.TRANSACTION_STEPS, load("steps 1..100000000")),
    (limits.NODES, steps("  cluster c { nodes n * n of raft_kv }\nwait 1s",
                         loops="for n in [999]")),
    (limits.DURATION, steps("run load for 100000h")),
    (limits.DURATION, steps("cases\n| d |\n| 1s |\n| 100000h |\nwait d")),
    (limits.DURATION, steps("let d = 1000h\nwait d * 1000")),
    (limits.DURATION, steps("for d in many { wait d * 10h }", THOUSAND)),
    (limits.TIME_BOUND, steps("timeout 10000000h\nwait 1s")),
    (limits.TIME_BOUND, steps("eventually within 10000000h n1.running")),
    (limits.TIME_BOUND, steps("down(10000000h)", "fault down(d) { crash store.n1 for d }")),
    (limits.TIME_BOUND, steps('http GET "http://a/" timeout 10000000h')),
    (limits.TIME_BOUND, steps("slow links of n1 by 10000000h")),
    (limits.TIME_BOUND, steps("wait 1s", 'mock m { GET "/" -> 200 after 10000000h }')),
    (limits.INTERVAL, steps("over 1s { repeat every 1us { pause n1 } }")),
    (limits.INTERVAL, steps("flap links of n1 every 1us for 1s")),
    (limits.CLOCK_SHIFT, steps("skew n1 by -100000000h")),
    (limits.BANDWIDTH, steps("limit links of n1 to 1000000000000Mbit/s")),
    (limits.MEMORY, steps("limit memory of n1 to 100000000GiB")),
    (limits.FLIPPED_BITS, steps('flip 100000000000 bits in "*" of n1')),
    (limits.REPEATS, steps("repeat 1000000000 times { wait 1s }")),
    (limits.CONCURRENT_ROUNDS, steps("repeat 20000 times together { heal }")),
    (limits.CONCURRENT_ROUNDS, steps("for i in 1..20000 together { wait i * 1ms }")),
    (limits.GENERATED, steps('for x in 100000000 values like "string" { call kv.read(x) }')),
    (limits.SEARCH_RANGE, steps("for x in 1..10000000000000 find largest { expect x < 3 }")),
    (limits.STATEMENTS, steps("repeat 100000 times { repeat 100000 times { wait 1s } }")),
    (limits.STATEMENTS, steps("over 100h { repeat every 1ms { pause n1 } }")),
    (limits.STATEMENTS, steps("for a in many { for b in many { repeat 999 times { heal } } }",
                              THOUSAND)),
    (limits.STATEMENTS, steps("f44()", doubled("fault f0 { heal }",
                                              "fault f{i} {{\nf{h}()\nf{h}()\n}}"))),
    (limits.CASES, steps("wait 1s", THOUSAND, "for a in many for b in many for c in many")),
    (limits.TESTS, THOUSAND + "".join(
        f'\nscenario "s{i}" for a in many for b in {list(range(100))} {{ heal }}' for i in range(11)
    )),
    (limits.CONSTANT_SIZE, steps("wait 1s", doubled('let t0 = "x"', "let t{i} = t{h} + t{h}"))),
    (limits.CONSTANT_SIZE, steps("wait 1s", doubled("let t0 = [1]", "let t{i} = [t{h}, t{h}]"))),
    (limits.CONSTANT_SIZE, steps(doubled('let t0 = "x"', 'let t{i} = "{{t{h}}}{{t{h}}}"'))),
]  # fmt: skip
OPTIONS: list[tuple[Limit, str]] = [
    (limits.RUNS, "run --repeat 100000000"),
    (limits.PROCESSES, "run -n 100000"),
    (limits.PROCESSES, "mutate -n 100000"),
    (limits.PROCESSES, "hunt -n 100000"),
    (limits.CAP, "hunt --runs 10000000000000"),
    (limits.DURATION, "hunt --for 1000000h"),
    (limits.STATES, f"recheck h.jsonl --states {10**400}"),
    (limits.MEMORY, "recheck h.jsonl --memory 100000000000"),
]
HEAD = 'plan "x"\nuse "store.plan"\n'


@pytest.mark.parametrize(("limit", "text"), TOO_LARGE, ids=lambda each: getattr(each, "what", ""))
def test_a_larger_amount_is_rejected(limit: Limit, text: str, found: Found) -> None:
    first, *_ = found(f"{HEAD}{text}\n")

    assert (first.code, first.help) == ("PLC0360", limit.fix), first.message
    assert first.message.startswith(limit.what)
    assert first.span.path == "example.plan"


@pytest.mark.parametrize(
    "text",
    [
        load("clients 10000\nrate 1000/s\nkeys 1000000000 uniform", "run w for 2h"),
        load("rate 100/s\nvalues size 1KiB", "run w for 24h"),
        steps('over 24h { repeat every 10ms { call kv.read("a") } }'),
        load("rate 1000000/s\noperations 1000", "run w for 1h"),
        load("rate 200/s", "run w for 24h"),
        load("rate 5000/s", "run w for 1h"),
        load("clients 32\nvalues size 64MiB"),
        load("rate 100/s\nvalues size 1MiB\nmix read 99%, write 1%", "run w for 10min"),
        steps(f"call kv.write({2**64 - 1}, 10 * 10 ** 18)\ncall kv.read({2**128 - 1})"),
        load("rate 1/s to 10000000/s over 1000h", "run w for 1min"),
        # The highest rate and the longest time are in different rows.
        steps("cases\n| r | d |\n| 1000000/s | 1s |\n| 1/s | 24h |\nrun load for d at r"),
        steps("when n < 10 { repeat n times { heal } }", loops="for n in [1, 1000000000]"),
        steps("jump n1 by 876000h"),
    ],
)
def test_large_but_real_use_is_accepted(text: str, found: Found) -> None:
    assert found(f"{HEAD}{text}\n") == []


@pytest.mark.parametrize(("limit", "words"), OPTIONS, ids=lambda each: getattr(each, "what", ""))
def test_a_larger_option_is_rejected(
    limit: Limit, words: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(words.split()) == 2
    assert limit.fix in capsys.readouterr().err


def test_every_limit_is_tested() -> None:
    of_set = {limits.VALUE_DEPTH, limits.DIGITS, limits.VALUE_SIZE}  # See test_limits_and_masks.py.
    elsewhere = {
        limits.STRETCH,
        limits.LOCAL_NODES,
        limits.PATTERN_TIME,
        limits.EVALUATION_MEMORY,
        limits.REPLY_SIZE,
        limits.HELD_VALUES,
        limits.USE_CHAIN,
        limits.DECLARATION_CHAIN,
        *of_set,
    }
    assert {limit for limit, _ in (*TOO_LARGE, *OPTIONS)} | elsewhere == set(limits.LIMITS)


def test_the_manual_shows_the_table() -> None:
    assert (Path(__file__).parents[3] / "docs/reference/limits.md").read_text("utf-8") == page()


def test_a_list_is_parsed_without_copying_it_for_each_item(found: Found) -> None:
    """Count the items that `list.extend` copies, because copying them all takes quadratic time."""
    items = 2000
    copied = 0

    def count(frame: object, event: str, function: Callable[..., object]) -> None:
        nonlocal copied
        owner = getattr(function, "__self__", None)
        if event == "c_call" and function.__name__ == "extend" and isinstance(owner, list):
            copied -= len(owner)
        elif event == "c_return" and function.__name__ == "extend" and isinstance(owner, list):
            copied += len(owner)

    sys.setprofile(count)
    try:
        assert found(HEAD + steps("expect count(xs) > 0", f"let xs = {list(range(items))}")) == []
    finally:
        sys.setprofile(None)
    assert items < copied < 100 * items
