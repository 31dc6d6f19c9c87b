"""`appears` and `agrees with` pass only if the run could have shown their defect."""

import pytest

from .families.plans import plan
from .runner import verdict_and_reason

pytestmark = pytest.mark.process

CLIENT = """place(v) POST "/place" json { value: v }
  orders() GET "/orders" returns json.value
  price(n) GET "/price/{n}" returns json.value
  table() GET "/table" returns json.value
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
        "not_idempotent", f"stop n1\n wait 1s\n expect call api.place(1) fails\n start n1\n"
        f"{READY}\n call api.place(1)\n{PER}", "inconclusive", "[no_repeat]",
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
        "healthy", f"stress off\n run traffic for 3s {{ at 950ms crash n1 for 1s }}\n{ONCE}",
        "passed", "10 from before a restart",
    ),
    "every second read": ("healthy", PRICE.format(2), "failed", "except in some reads"),
    "every seventh read": ("healthy", PRICE.format(7), "failed", "except in some reads"),
    "replicas that converge": ("converges", PRICE.format(2), "passed", "agreed on 1 row"),
}  # fmt: skip


@pytest.mark.parametrize(("behaviour", "body", "verdict", "words"), CASES.values(), ids=CASES)
def test_the_verdict_and_its_reason(tmp_path, behaviour, body, verdict, words):
    template = plan("conditional", CLIENT, LOAD, body, declarations=RETRIES)

    found, reason = verdict_and_reason(tmp_path, template, behaviour)

    assert found == verdict, reason
    assert words in reason


RECORDS = """payments() GET "/payments" returns json.value
  ledger() GET "/ledger" returns json.value
  chosen() GET "/ledger/?fields=id" returns json.value
  ids() GET "/payments" returns without(json.value, "amount")
  trimmed() GET "/ledger" returns without(json.value, "note")
  pay(sum) POST "/answer/200" json { amount: sum }
  remind(id) POST "/answer/200" json { id: id }
  payment(id) GET "/payment/{id}" returns json.value
  entry(id) GET "/entry/{id}" returns json.value"""
AGREES = "expect call api.{} agrees with call api.{} within 1s"
LEDGER = AGREES.format("payments()", "ledger()")
EACH = AGREES.format("payment(id)", "entry(id) for each id in {}")
NOT_COMPARED = ("inconclusive", 'without(json, "amount")')
FIELDS = {
    "all fields": ("healthy", LEDGER, "passed", "on 2 rows"),
    "a lost field": ("loses_field", LEDGER, *NOT_COMPARED),
    "a stored field": ("loses_field", f"call api.pay(5)\n{LEDGER}", *NOT_COMPARED),
    "a field of the server": ("loses_field", f"call api.remind(1)\n{LEDGER}", *NOT_COMPARED),
    "swapped calls": ("loses_field", AGREES.format("ledger()", "payments()"), "failed", "4 rows"),
    "excluded by name": ("loses_field", AGREES.format("ids()", "ledger()"), "passed", "on 2 rows"),
    "selected by name": (
        "loses_field", AGREES.format("payments()", "chosen()"), *NOT_COMPARED,
    ),
    "another field is excluded": (
        "loses_field", AGREES.format("payments()", "trimmed()"), *NOT_COMPARED,
    ),
    "a parameter selects nothing": ("loses_field", EACH.format("[1]"), *NOT_COMPARED),
    "one key lost a field": ("loses_field", EACH.format("[1, 2]"), "failed", "1 of 2 keys"),
}  # fmt: skip


@pytest.mark.parametrize(("behaviour", "body", "verdict", "words"), FIELDS.values(), ids=FIELDS)
def test_only_the_plan_can_exclude_a_field(tmp_path, behaviour, body, verdict, words):
    template = plan("guarded", RECORDS, "mix payments 100%", body)

    found, reason = verdict_and_reason(tmp_path, template, behaviour)

    assert found == verdict, reason
    assert words in reason


CRASH = "run retries for 3s { at 950ms crash n1 for 1s }"
OF = PER.replace("per v", "of retries per v")
BY_CALLS = f"call api.retried(1)\n restart n1\n{READY}"
REPEATS = {
    "keys that survive": ("healthy", "", f"{CRASH}\n{PER}", "passed", "3 across a restart"),
    "a repeat gets 409": ("conflicts", "", f"{CRASH}\n{PER}", "passed", "3 across a restart"),
    "keys in memory": ("forgets_keys", "", f"{CRASH}\n{PER}", "failed", "3 duplicated"),
    "a repeat hides no loss": ("loses_last", "", f"{CRASH}\n{PER}", "failed", "1 missing"),
    "of one workload": ("forgets_keys", "", f"{CRASH}\n{OF}", "failed", "3 duplicated"),
    "calls": ("forgets_keys", "", f"{BY_CALLS}\n{PER}", "failed", "1 duplicated"),
    "at least once": (
        "forgets_keys", "", f"{CRASH}\n{PER.replace('exactly', 'at least')}", "passed", "",
    ),
    "a session cannot be repeated": (
        "forgets_keys", "cookies", f"{CRASH}\n{PER}", "inconclusive", "no id from before",
    ),
    "the plan's own repeat": (
        "healthy", "cookies", f"{BY_CALLS}\n call api.place(1)\n{PER}", "passed", "1 across",
    ),
}  # fmt: skip


@pytest.mark.parametrize(
    ("behaviour", "setting", "body", "verdict", "words"), REPEATS.values(), ids=REPEATS
)
def test_a_repeat_spans_each_restart(tmp_path, behaviour, setting, body, verdict, words):
    template = plan("guarded", f"{CLIENT}\n{setting}", LOAD, body, declarations=RETRIES)

    found, reason = verdict_and_reason(tmp_path, template, behaviour)

    assert found == verdict, reason
    assert words in reason
