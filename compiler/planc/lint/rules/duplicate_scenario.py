"""Lint rule for scenarios that differ only in their titles.

Two scenarios with the same steps and expectations run the same test twice. Usually the second is a
copy that was not edited. To run a scenario with more seeds, use `planc run --repeat`.
"""

from collections.abc import Iterator
from typing import Any

from planc import model as m
from planc.diagnostics import Related
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import shape


@rule(
    "duplicate-scenario",
    "Two scenarios with the same steps and expectations",
    bad="""
    scenario "a crash is survived" {
      run registers for 10s {
        at 2s  crash leader(store) for 2s
      }
      expect history is linearizable
    }

    scenario "a partition is survived" {
      run registers for 10s {
        at 2s  crash leader(store) for 2s
      }
      expect history is linearizable
    }
    """,
    good="""
    scenario "a crash is survived" {
      run registers for 10s {
        at 2s  crash leader(store) for 2s
      }
      expect history is linearizable
    }

    scenario "a partition is survived" {
      run registers for 10s {
        at 2s  partition leader(store) | others for 2s
      }
      expect history is linearizable
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    seen: dict[Any, m.Scenario] = {}
    for scenario in plan.plan.scenarios:
        key = _comparison_key(scenario)
        if key in seen:
            yield Finding(
                scenario.title.span,
                f'the scenario has the same steps and expectations as "{seen[key].name}"',
                help="change one of them, or remove it",
                related=(Related(seen[key].title.span, "the other scenario"),),
            )
        seen.setdefault(key, scenario)


def _comparison_key(scenario: m.Scenario) -> Any:
    own: tuple[m.Cluster | m.Mock, ...]
    own = tuple(each.changed(key="", name="") for each in scenario.own_clusters)
    own += tuple(each.changed(key="") for each in scenario.own_mocks)
    settings = (scenario.stress, scenario.only_on, tuple(name for name, _ in scenario.skip_on))
    parts = (scenario.loops, scenario.cases, own, scenario.clusters, settings, scenario.body)
    return scenario.configuration, shape(parts)
