"""No history of a stress run proves a bound on `recovery`, so the declared run cannot be saved."""

import json
from random import Random

import pytest

from .families.plans import REGISTER
from .runner import run_plan

pytestmark = pytest.mark.process

RECOVERY = "expect recovery after each fault < 3s"
PLAN = """plan "A proxy and its database"
service database {{
  python "observed:main"
  env    BEHAVIOUR = "healthy"
  ports  http 8000
}}
service proxy {{
  python "reconnecting:main"
  param  backend = ""
  env    BEHAVIOUR = "{behaviour}"
  env    BACKEND = "{{param.backend}}"
  ports  http 8000
}}
cluster db {{ nodes 1 of database }}
cluster app {{
  nodes 1 of proxy
  set backend = url(db, http)
  depends on db
}}
client api over http on port http {{ {operations} }}
workload traffic on app {{
  client  api
  clients {clients}
  rate    10/s
}}
scenario "cell" {{
  run traffic for 10s {{ at {at}ms crash db.n1 for 1s }}
  expect no acknowledged write is lost
  {recovery}
}}
"""


def run(project, behaviour, seed):
    """Return the summary, and all that the clients of the stress run have seen."""
    rng = Random(seed)
    drawn = {"clients": rng.choice([4, 8]), "at": 2050 + 100 * rng.randrange(10)}
    text = PLAN.format(behaviour=behaviour, operations=REGISTER, recovery=RECOVERY, **drawn)
    summary = run_plan(project, text, seed).summary
    [history] = project.glob("reports/*/scenarios/*/stress/history.jsonl")
    return summary, list(map(json.loads, history.read_text().splitlines()))


@pytest.mark.parametrize("seed", range(2))
@pytest.mark.sampled(1)
def test_a_slow_recovery_fails_although_its_stress_run_is_that_of_a_healthy_service(tmp_path, seed):
    healthy, expected = run(tmp_path, "healthy", seed)
    assert healthy.verdict == "passed", healthy.because

    for behaviour in ("misses_idle", "needs_quiet"):
        summary, history = run(tmp_path, behaviour, seed)

        assert history == expected, behaviour
        assert [each.text for each in summary.expectations if each.result == "failed"] == [RECOVERY]
