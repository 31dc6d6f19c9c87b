"""Lint rule that flags a `mortal` service which other clusters wait for as if it were a job.

`mortal` allows any exit status, and nothing waits for the exit. A migration that fails would go
unnoticed, and its dependants would start while it still runs. A `job` must exit with 0 first.
"""

from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject

_EXAMPLE = """
    service migrate {
      python "kv:migrate"
      %s
    }

    cluster schema {
      nodes 1 of migrate as migration
    }

    cluster app {
      nodes      3 of kv
      depends on schema
    }

    scenario "it starts" {
      eventually within 5s  count(leaders(app)) == 1
    }
    """


@rule(
    "mortal-job",
    "A `mortal` service that is used as a job",
    bad=_EXAMPLE % "mortal",
    good=_EXAMPLE % "job",
)
def check(plan: Subject) -> Iterator[Finding]:
    clusters = [each for each in m.walk(plan.plan) if isinstance(each, m.Cluster)]
    awaited = {*m.references((each.settings, each.depends)) for each in clusters}
    keys = (line.service.key for each in clusters if each.key in awaited for line in each.members)
    for key in dict.fromkeys(keys):
        service = plan.plan.find(key)
        if isinstance(service, m.Service) and _looks_like_job(service):
            yield Finding(
                service.span,
                f"another cluster waits for `{service.name}`, but nothing checks its exit status",
                help="if it runs to completion, replace `mortal` with `job`: its dependants then "
                "wait until it has exited with 0",
            )


def _looks_like_job(service: m.Service) -> bool:
    return service.mortal and not (service.job or service.ports or service.restart)
