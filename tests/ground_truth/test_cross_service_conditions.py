"""`appears` and `agrees with` pass only if the run could have shown their defect."""

import pytest

from .families.plans import plan
from .runner import verdict_and_reason

pytestmark = pytest.mark.process

CLIENT = """place(v) POST "/place" json { value: v }
  orders() GET "/orders" returns json.value
  price(n) GET "/price/{n}" returns json.value
  table() GET "/table" returns json.value
  rows(k) GET "/rows/{k}" returns json.value
  retried(v) flow {
    call place(v)
    call place(v)
  }"""
LOAD = "rate 10/s\n mix place 100%"
RETRIES = "workload retries on store {\n client api\n rate 10/s\n mix retried 100%\n}"
IN = "in call api.orders() within 1s"
ONCE = f"expect every acknowledged api.place appears exactly once {IN}"
PER = ONCE.replace("appears", "per v appears")
PRICE = "expect call api.price({}) agrees with call api.table() within 5s"
READY = "wait until call api.table() within 5s"

CASES = {
    "no repeat": ("not_idempotent", f"run traffic for 1s\n{PER}", "inconclusive", "[no_repeat]"),
    "at least once needs no repeat": (
        "healthy", f"run traffic for 1s\n{PER.replace('exactly', 'at least')}", "passed", "10 of",
    ),
    "a repeat that was never received": (
        "not_idempotent", f"call api.place(1)\n stop n1\n wait 1s\n"
        f"expect call api.place(1) fails\n start n1\n{READY}\n{PER}", "inconclusive", "[no_repeat]",
    ),
    "repeats in a flow": ("healthy", f"run retries for 1s\n{PER}", "passed", "10 ids repeated"),
    "duplicates in a flow": ("not_idempotent", f"run retries for 1s\n{PER}", "failed", "10 dup"),
    "the step of a called flow": ("healthy", f"call api.retried(1)\n{PER}", "passed", "1 id rep"),
    "a called flow": (
        "healthy", f"call api.retried(1)\n{ONCE.replace('place', 'retried')}", "passed", "1 of 1",
    ),
    "a crash before any data": (
        "forgets", f"run traffic for 3s {{ crash n1 for 1s }}\n{ONCE}",
        "inconclusive", "[vacuous] no operation had been acknowledged before `crash",
    ),
    "a crash before the load": (
        "forgets", f"crash n1\n start n1\n{READY}\n run traffic for 1s\n{ONCE}",
        "inconclusive", "nothing to lose",
    ),
    "a restart that sets the scenario up": (
        "healthy", f"restart n1\n{READY}\n run traffic for 1s\n{ONCE}", "passed", "10 of 10",
    ),
    "a crash after data": (
        "healthy", f"run traffic for 3s {{ at 950ms crash n1 for 1s }}\n{ONCE}",
        "passed", "10 from before a restart",
    ),
    "every second read": ("healthy", PRICE.format(2), "failed", "except in some reads"),
    "every seventh read": ("healthy", PRICE.format(7), "failed", "except in some reads"),
    "replicas that converge": ("converges", PRICE.format(2), "passed", "agreed on 1 row"),
    "a field that only the first call has": (
        "healthy", 'expect call api.rows("a-b-c") agrees with call api.rows("a-b") within 1s',
        "passed", "only the first call has them: `c`",
    ),
}  # fmt: skip


@pytest.mark.parametrize(("behaviour", "body", "verdict", "words"), CASES.values(), ids=CASES)
def test_the_verdict_and_its_reason(tmp_path, behaviour, body, verdict, words):
    template = plan("conditional", CLIENT, LOAD, body, declarations=RETRIES)

    found, reason = verdict_and_reason(tmp_path, template, behaviour)

    assert found == verdict, reason
    assert words in reason
