"""Lint rule for expectations that the scenario's operations cannot violate.

Such an expectation tests nothing. `no acknowledged write is lost` needs writes, and `counter-total`
needs increments. `latency of cas` needs a mix that contains `cas`, and `on W` needs a run of the
workload W.
"""

from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.timeline import StaticTimeline
from planc_vocabulary.operation_semantics import parse_meaning
from planc_vocabulary.operation_verbs import PERSISTENT_VERBS, VERBS, canonical_verb

_WRITES = ("write", "cas", "append", "add", "increment", "enqueue", "push", "txn", "delete",
           "remove")  # fmt: skip
_READS = ("read", "contains", "dequeue", "pop", "txn", "cas", "watch")
_REQUIRED_VERBS: dict[str, tuple[tuple[str, ...], ...]] = {
    "no-lost-writes": (PERSISTENT_VERBS,),
    "counter-total": (("increment", "add", "decrement"),),
    "mutually-exclusive": (("acquire",),),
    "fenced": (("write", "add", "append"),),
    "monotonic-reads": (_READS,),
    "read-your-writes": (_READS, _WRITES),
    "writes-follow-reads": (_READS, _WRITES),
    "monotonic-writes": (_WRITES,),
}
"""For each property, the sets of verbs. The scenario needs one verb from each set."""


@rule(
    "expectation-unfed",
    "An expectation that none of the scenario's operations can violate",
    bad="""
    workload lookups on store {
      client kv_client
      rate   50/s
      mix    read 100%
    }

    scenario "nothing is lost" {
      run lookups for 10s
      expect no acknowledged write is lost
    }
    """,
    good="""
    scenario "nothing is lost" {
      run registers for 10s
      expect no acknowledged write is lost
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        by_workload, verbs = _operations(timeline), _verbs(timeline)
        for statement, expectation, _ in timeline.expectations(m.ExpectHistory):
            yield from _check_history(timeline, statement, expectation, verbs, by_workload)
        for part in m.walk(timeline.scenario):
            if isinstance(part, m.Measure):
                yield from _check_measure(timeline, part, by_workload)


def _operations(timeline: StaticTimeline) -> dict[str, set[str]]:
    """Return the operation names of each workload that runs. Direct calls are under ""."""
    found: dict[str, set[str]] = {
        "": {call.operation for _, call in timeline.calls if isinstance(call, m.ClientCall)}
    }
    for load in timeline.loads:
        shares = load.mix.items()
        found.setdefault(load.workload.key, set()).update(n for n, share in shares if share > 0)
    return found


def _verbs(timeline: StaticTimeline) -> dict[str, set[str]]:
    """Return the canonical verbs of each workload that runs."""
    verbs = {
        (load.workload.key, each.name): parse_meaning(each.means).verb
        for load in timeline.loads
        if load.client
        for each in load.client.operations
    }
    return {
        key: {verbs.get((key, name), canonical_verb(name)) for name in names}
        for key, names in _operations(timeline).items()
    }


def _names_for(by_workload: dict[str, set[str]], workload: m.Reference | None) -> set[str]:
    if workload is not None:
        return by_workload.get(workload.key, set())
    return {*names for names in by_workload.values()}


def _check_history(
    timeline: StaticTimeline,
    statement: m.Expect,
    expectation: m.ExpectHistory,
    verbs: dict[str, set[str]],
    called: dict[str, set[str]],
) -> Iterator[Finding]:
    if (not_run := _not_run(timeline, expectation.workload)) is not None:
        yield Finding(statement.span, not_run, help="run it, or refer to a workload that runs")
        return
    names = _names_for(verbs, expectation.workload)
    own = ", ".join(sorted(_names_for(called, expectation.workload)))
    for needed in _REQUIRED_VERBS.get(expectation.property, ()):
        if (
            names
            and not expectation.negated
            and not names & set(needed)
            and _are_known_verbs(names)
        ):
            yield Finding(
                statement.span,
                "no operation of this scenario can violate this expectation, which needs one of "
                f"{', '.join(needed)}",
                label=f"the only operations are {own}",
                help=_fix_hint(expectation, names),
            )
            return


def _fix_hint(expectation: m.ExpectHistory, names: set[str]) -> str:
    if expectation.property == "no-lost-writes" and names & {"enqueue", "push"}:
        return "for messages, write `expect history is at-least-once`"
    return "add such an operation to the mix, or remove the expectation"


def _are_known_verbs(names: set[str]) -> bool:
    """Return whether all verbs are known to the checkers."""
    return names <= VERBS.keys()


def _check_measure(
    timeline: StaticTimeline, part: m.Measure, by_workload: dict[str, set[str]]
) -> Iterator[Finding]:
    if (not_run := _not_run(timeline, part.workload)) is not None:
        yield Finding(part.span, not_run, help="run it, or refer to a workload that runs")
    elif (
        part.of is not None
        and part.of not in _names_for(by_workload, part.workload)
        and _all_known(timeline)
    ):
        yield Finding(
            part.span,
            f"`{part.of}` is not in the mix of any workload that this scenario runs",
            help="add it to the mix, or measure an operation that runs",
        )


def _not_run(timeline: StaticTimeline, workload: m.Reference | None) -> str | None:
    if workload is None or any(load.workload.key == workload.key for load in timeline.loads):
        return None
    return f"the workload `{workload.name}` does not run in this scenario"


def _all_known(timeline: StaticTimeline) -> bool:
    return all(load.client is not None for load in timeline.loads)
