"""A value that names no node is a mistake of the plan, and never a failure of the service."""

import pytest

from .compiled import HEADER, Project

PLAN = """
mock jobs {{ GET "/job" -> 200 json {{ worker: "worker-7", id: 7, owner: none }} }}
scenario "case" {{
  expect ready(store)
  let reply = http GET "{{jobs.url}}/job"
  let job = reply.json
  {line}
  expect count(running(store)) == 1
}}
"""


@pytest.mark.process
@pytest.mark.parametrize(
    "line",
    [
        "crash job.worker",
        "crash nodes(job.id)",
        "crash [n1, job.owner]",
        "over 1s { at 100ms crash node(job.worker) }",
        "heal store - job.worker",
        "expect call api.total() on job.worker fails",
        "expect call api.total() on n1 from node(job.worker) fails",
        "eventually within 1s ready(job.worker)",
        'expect log(job.worker) contains "started"',
        'expect http GET "{url(job.worker)}/total" has code == 200',
        'http GET "{url(job.worker)}/total"',
        "call api.total() on job.worker",
        "let victim = node(job.worker)",
        "call api.total() on (nodes(store) if job.id == 7 else n1)",
        'http GET "/total" on (nodes(store) if job.id == 7 else store)',
        "over 1s { always node(job.worker).running }",
    ],
)
def test_the_verdict_is_an_error(project: Project, line: str) -> None:
    (observed,) = project.run([HEADER + PLAN.format(line=line)])

    assert observed.verdict == "error", observed.messages
    assert "the plan has a mistake" in " ".join(observed.messages)
    assert "job." in " ".join(observed.messages)
