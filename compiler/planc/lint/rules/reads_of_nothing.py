"""Lint rule for consistency checks whose reads see only unwritten keys.

Without `as`, a workload's keys are named after the workload, so other workloads never read what it
writes. A read-only workload then reads keys that were never written, and even a broken system
returns the right result for those. Such reads are not evidence of consistency.

Put reads and writes into the mix of one workload, or share keys by writing `keys 20 uniform as
accounts` in both workloads.
"""

from collections.abc import Iterator

from planc import model as m
from planc.diagnostics import Related
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.timeline import Load, StaticTimeline
from planc_vocabulary.operation_semantics import Meaning, parse_meaning

_READ_ONLY_VERBS = ("read", "contains")
_READ_PROPERTIES = frozenset({
    "linearizable", "sequential", "serializable", "strict-serializable", "session-serializable",
    "read-your-writes", "monotonic-reads", "writes-follow-reads", "replicas-equal",
    "snapshot-isolated", "read-committed", "repeatable-read",
})  # fmt: skip


@rule(
    "reads-of-nothing",
    "A consistency check whose reads can see only keys that are never written",
    bad="""
    workload writers on store {
      client kv_client
      rate   50/s
      mix    write 100%
    }

    workload readers on store {
      client kv_client
      rate   50/s
      mix    read 100%
    }

    scenario "readers see what writers wrote" {
      run writers, readers for 10s
      expect history is linearizable
    }
    """,
    good="""
    workload mostly_readers on store {
      client  kv_client
      clients 8
      rate    50/s
      mix     read 90%, write 10%
    }

    scenario "readers see what writers wrote" {
      run mostly_readers for 10s
      expect history is linearizable
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        if timeline.calls_user_code or any(
            isinstance(call, m.ClientCall) for _, call in timeline.calls
        ):
            continue
        for statement, expectation, _ in timeline.expectations(m.ExpectHistory):
            if expectation.property in _READ_PROPERTIES and not expectation.negated:
                groups = _checked_groups(timeline, expectation)
                loads = [*group for group in groups]
                if all(_reads_nothing_written(group) for group in groups) and _reads(loads):
                    yield _finding(statement, loads)


def _checked_groups(timeline: StaticTimeline, expectation: m.ExpectHistory) -> list[list[Load]]:
    """Return the workloads that the expectation covers, grouped by shared keys."""
    sharing: dict[str, list[Load]] = {}
    for load in timeline.loads:
        keys = load.workload.keys
        sharing.setdefault((keys and keys.name) or load.workload.name, []).append(load)
    workload = expectation.workload
    return [
        group
        for group in sharing.values()
        if workload is None or any(load.workload.key == workload.key for load in group)
    ]


def _reads_nothing_written(loads: list[Load]) -> bool:
    """Return whether a group of workloads only reads, or only writes, its shared keys."""
    verbs = set()
    for load in loads:
        operations = {name for name, share in load.mix.items() if share > 0}
        if load.client is None or load.client.over == "python" or load.client.program:
            return False
        meanings = _meanings(load)
        if len(meanings) < len(operations) or any(each.key is None for each in meanings):
            return False
        verbs |= {each.verb for each in meanings}
    return verbs <= set(_READ_ONLY_VERBS) or verbs.isdisjoint((*_READ_ONLY_VERBS, "cas"))


def _meanings(load: Load) -> list[Meaning]:
    """Return the semantics of the operations in a workload's mix."""
    named = [load.client.operation(n) for n, share in load.mix.items() if share > 0 and load.client]
    return [parse_meaning(each.means) for each in named if each]


def _reads(loads: list[Load]) -> bool:
    return any(each.verb in _READ_ONLY_VERBS for load in loads for each in _meanings(load))


def _finding(statement: m.Expect, loads: list[Load]) -> Finding:
    readers = [load for load in loads if _reads([load])]
    return Finding(
        statement.span,
        "every read in this history is of a key that is never written",
        help="put reads and writes into the mix of one workload, or share `keys ... as NAME`",
        related=tuple(Related(each.workload.span, "this workload only reads") for each in readers),
    )
