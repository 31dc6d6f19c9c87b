"""A load does not repair what a fault has damaged before an operation has seen it."""

from itertools import islice

import pytest

from .families.plans import plan
from .runner import run_plan

pytestmark = pytest.mark.process

CLIENT = """read(k) GET "/read/{k}" returns json.value
  cached(k) GET "/cached/{k}" returns json.value
  write(k, v) PUT "/write/{k}" json { value: v }
  increment(k) POST "/increment/{k}"
  raise_by(k, amount) as increment POST "/increment/{k}" json { amount: amount }
  compact() POST "/compact/all"
  delete(k) DELETE "/delete/{k}"
  acquire(k, owner) POST "/acquire/{k}" json { owner: owner }
  release(k, owner) POST "/release/{k}" json { owner: owner }"""
RESTART = "run traffic for 4s { at 2s restart n1 }\n expect history is"
CRASH = RESTART.replace("restart n1", "crash n1 for 1s")
DURABLE = "run traffic for 4s { at 2s crash n1 for 1s }\n expect no acknowledged write is lost"
EACH = "for each acknowledged api.write within 1s"
AGREES = f"""run traffic for 4s {{ at 900ms skew n1 by 1s for 1200ms }}
  expect call api.cached(k) agrees with call api.read(k) {EACH}"""
PAUSE = RESTART.replace("at 2s restart n1", "at 2010ms pause n1 for 600ms")
COMPACT = DURABLE.replace("at 2s crash n1 for 1s", "at 2015ms call api.compact()")
CASES = {
    "compacts_stale": (200, "write 50%, read 50%", COMPACT),
    "drops_last": (4, "write 90%, read 10%", f"{CRASH} linearizable"),
    "trusts_lease": (200, "write 60%, read 40%", f"{PAUSE} linearizable"),
    "revives": (1, "write 85%, read 5%, delete 10%", f"{RESTART} linearizable"),
    "frees_locks": (1, "acquire 50%, release 50%", f"{RESTART} mutually-exclusive"),
    "misses_updates": (4, "write 50%, read 50%", AGREES),
    "replays_twice": (3, "increment 70%, read 30%", f"{RESTART} counter-total"),
    "replays_earlier": (1, "raise_by 70%, read 30%", f"{CRASH} counter-total"),
    "shows_early": (200, "write 60%, read 40%", f"{CRASH} linearizable"),
    "records_late": (200, "write 60%, read 40%", DURABLE),
    "repeats": (8, "write 60%, read 40%", f"{RESTART} linearizable"),
}


def verdict(project, behaviour, defect, seed):
    keys, mix, body = CASES[defect]
    text = plan(
        "forgetful", CLIENT, f"rate 50/s\n clients 4\n keys {keys} uniform\n mix {mix}", body
    )
    text = text.replace("$behaviour", behaviour).replace("$expectations", "")
    folder = project / f"{behaviour}{seed}"
    folder.mkdir()
    return run_plan(folder, text, seed=seed).summary.verdict


@pytest.mark.parametrize("defect", CASES)
def test_the_defect_fails_and_the_healthy_service_passes(tmp_path, defect):
    assert verdict(tmp_path, "healthy", defect, 1) == "passed"
    # The seed draws the clumps, so one run finds a defect only with some probability.
    failures = (s for s in range(8) if verdict(tmp_path, defect, defect, s) == "failed")
    assert len(list(islice(failures, 3))) == 3


def test_a_lock_must_be_requested_after_the_restart(tmp_path):
    body = "run traffic for 2s\n restart n1\n expect history is mutually-exclusive"
    load = "rate 50/s\n clients 4\n mix acquire 50%, release 50%\n keys 1 uniform"
    text = plan("forgetful", CLIENT, load, body)
    text = text.replace("$behaviour", "frees_locks").replace("$expectations", "")

    summary = run_plan(tmp_path, text).summary

    assert summary.verdict == "inconclusive"
    assert "no lock was held across `restart n1`" in summary.because


TWO_SERVICES = """
service other {
  python "contended:main"
  env    BEHAVIOUR = "healthy"
  ports  http 8000
}
cluster first { nodes 1 of other as o }
"""


@pytest.mark.parametrize("known_from", ["workload", "call", "nothing"])
def test_a_call_without_nodes_goes_to_the_service_of_its_client(tmp_path, known_from):
    client = "api" if known_from == "workload" else "second"
    earlier = 'call second.read("a") on n1' if known_from == "call" else ""
    body = f"""wait until ready(first) and ready(store) within 5s
      {earlier}
      expect call {client}.read("a") has value == none"""
    second = f"client second over http on port http {{\n {CLIENT}\n}}"
    text = plan("forgetful", CLIENT, "mix read 100%", body, declarations=second)
    text = text.replace("$behaviour", "healthy").replace("$expectations", "")

    summary = run_plan(tmp_path, text.replace("service ref", f"{TWO_SERVICES}service ref")).summary

    assert summary.verdict == ("failed" if known_from == "nothing" else "passed"), summary.because
    assert any("`on store`" in each for each in summary.remarks) == (known_from == "nothing")
