"""The diagnostic for a cluster that may be a worker, and that planc does not start by itself."""

import pytest

PLAN = """plan "P"
service queue {{
  command "queue"
  ports http 80
}}
service worker {{
  command "worker"
  {ports}
}}
cluster queues {{ nodes 1 of queue as queue }}
cluster workers {{
  nodes 1 of worker as worker
  {depends}
}}
scenario "s" {{
  {line}
  expect ready(queues)
}}
{other}
"""
USUAL = {"ports": "", "depends": "depends on queues", "line": "", "other": ""}
OTHER = 'scenario "t" { expect ready(workers) }'
PARAMETER = 'param target = ""\n env TARGET = "{param.target}"'
PROXY = f"mock proxy {{ else to queues on port http }}\n{OTHER}"


@pytest.mark.parametrize(
    ("parts", "is_reported"),
    [
        ({}, False),
        ({"other": OTHER}, False),
        ({"ports": "ports metrics 90"}, True),
        ({"depends": ""}, True),
        ({"depends": "set target = url(queues, http)", "ports": PARAMETER, "other": OTHER}, False),
        ({"depends": "set target = proxy.url", "ports": PARAMETER, "other": PROXY}, False),
        ({"line": "expect ready(workers)"}, False),
        ({"line": 'allow worker-not-started "the jobs must pile up"'}, False),
        ({"ports": "ports http 80", "other": OTHER}, False),
        ({"ports": "ports http 80", "depends": ""}, False),
    ],
)
def test_the_diagnostic(found, parts, is_reported):
    messages = [each.message for each in found(PLAN.format(**USUAL | parts))]

    assert ["does not start `workers`" in each for each in messages] == [True] * is_reported, (
        messages
    )
