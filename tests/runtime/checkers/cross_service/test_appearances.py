"""The checker of `appears`, compared with an oracle that enumerates what each operation did."""

import itertools
import random
from collections import Counter
from itertools import permutations

import pytest

from planc_runtime.checkers.cross_service.appearance_verdict import appearance_verdict
from planc_runtime.checkers.cross_service.appearances import IdentifiedRequest, Rule, Snapshot
from planc_runtime.checkers.cross_service.row_values import Normalizer
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.history.verdict import Result

SINCE, WITHIN = 10.0, 10.0
POLLS = (10.5, 15.0, 20.0)
MOST_ROWS = 3


def request(index, identity, outcome=Outcome.OK, start=1.0, end=2.0):
    operation = Operation(index, index, "place", (index,), start, start, end, outcome)
    return IdentifiedRequest(operation, outcome is Outcome.OK, identity)


def snapshots_of(*results):
    return [
        Snapshot(at, at + 0.1, ids, final=at == POLLS[-1])
        for at, ids in zip(POLLS, results, strict=True)
    ]


def random_case(rng):
    """Return operations that end before, during or after the polls, and nearly correct rows."""
    shared = rng.random() < 0.3
    requests = []
    for index in range(rng.randint(1, 4)):
        start, end = rng.choice([(1, 2), (1, 2), (1, 2), (9, 12), (12, 17), (17, None)])
        outcome = rng.choice([Outcome.OK, *Outcome]) if end else Outcome.UNKNOWN
        identity = rng.randrange(2) if shared else index
        requests.append(request(index, identity, outcome, start, end))
    results = []
    for _ in POLLS:
        rows = list({each.id for each in requests if each.acknowledged})
        if rng.random() < 0.25:
            rows.append(rng.randrange(5))
        if rows and rng.random() < 0.2:
            rows.remove(rng.choice(rows))
        results.append([str(each) for each in rows])
    lower, upper = rng.choice([(True, True), (True, False), (False, True)])
    rule = Rule(SINCE, WITHIN, lower, upper, shared, nothing_else=rng.random() < 0.5)
    return requests, snapshots_of(*results), rule


def can_explain(requests, snapshot, rule):
    """Return whether some number of rows for each operation produces a snapshot."""
    sent = [each for each in requests if each.operation.invoked <= snapshot.ended]
    rows = Counter(map(int, snapshot.ids))
    if not rule.nothing_else:
        rows = Counter({key: n for key, n in rows.items() if any(e.id == key for e in sent)})
    for counts in itertools.product(range(MOST_ROWS), repeat=len(sent)):
        produced, allowed = Counter(), True
        for each, count in zip(sent, counts, strict=True):
            produced[each.id] += count
            end = each.operation.completed
            allowed &= not (
                count and each.operation.outcome is Outcome.FAIL and end < snapshot.began
            )
        for each in sent:
            is_due = snapshot.final and each.acknowledged and each.operation.completed <= SINCE
            allowed &= not (rule.at_least_once and is_due and not produced[each.id])
            allowed &= not (rule.at_most_once and produced[each.id] > 1)
        if allowed and +produced == rows:
            return True
    return False


def test_the_checker_fails_exactly_the_cases_that_the_oracle_cannot_explain():
    rng, seen = random.Random(0), Counter()
    for _ in range(2000):
        requests, snapshots, rule = random_case(rng)

        result = appearance_verdict(requests, snapshots, rule).result

        valid = all(can_explain(requests, each, rule) for each in snapshots)
        due = {str(e.id) for e in requests if e.acknowledged and e.operation.completed <= SINCE}
        has_evidence = any(due.intersection(each.ids) for each in snapshots)
        if rule.shared_ids and rule.at_most_once:
            has_evidence &= any(
                str(a.id) == str(b.id) and a.operation.outcome is not Outcome.FAIL
                for a, b in permutations(requests, 2)
            )
        truth = Result.PASSED if has_evidence else Result.INCONCLUSIVE
        assert result is (truth if valid else Result.FAILED), (requests, snapshots, rule)
        seen[result] += 1
    assert min(seen[each] for each in (Result.PASSED, Result.FAILED, Result.INCONCLUSIVE)) > 200


@pytest.mark.parametrize(
    ("rows", "result"),
    [
        ([7], Result.PASSED),
        ([7, 8], Result.PASSED),
        ([7, 8, 8], Result.FAILED),
        ([7, 8, 9], Result.FAILED),
    ],
)
def test_an_operation_without_a_result_explains_one_row(rows, result):
    requests = [request(0, 7), request(1, None, Outcome.UNKNOWN), request(2, None, Outcome.FAIL)]
    rule = Rule(SINCE, WITHIN, nothing_else=True, ids_from_results=True)

    assert appearance_verdict(requests, snapshots_of(rows, rows, rows), rule).result is result


def test_one_issued_id_for_two_requests_is_a_missing_row():
    rule = Rule(SINCE, WITHIN, ids_from_results=True)

    verdict = appearance_verdict([request(0, 7), request(1, 7)], snapshots_of([7], [7], [7]), rule)

    assert verdict.measured.startswith("1 missing")


def test_an_acknowledged_operation_without_an_id_is_not_a_pass():
    requests = [request(0, 7), request(1, None)]

    verdict = appearance_verdict(requests, snapshots_of([7], [7], [7]), Rule(SINCE, WITHIN))

    assert (verdict.result, verdict.measured) == (
        Result.INCONCLUSIVE,
        "1 acknowledged operation had no id",
    )


def test_the_first_lines_of_the_evidence_show_every_kind_of_violation():
    requests = [request(i, i, Outcome.FAIL if i >= 600 else Outcome.OK) for i in range(900)]
    rows = [*range(300, 900), *range(300, 600)]

    verdict = appearance_verdict(requests, snapshots_of(rows, rows, rows), Rule(SINCE, WITHIN))

    assert verdict.measured.startswith("300 missing, 300 duplicated, 300 refused but present")
    assert {line.split()[0] for line in verdict.evidence[:18]} == {
        "missing",
        "duplicated",
        "refused",
    }
    assert {each["mark"] for each in verdict.data["evidence"]["operations"]} == {
        "missing",
        "duplicated",
        "refused",
    }


def test_each_operation_and_row_is_normalized_a_bounded_number_of_times(monkeypatch):
    size, calls, key = 5000, itertools.count(), Normalizer.key
    monkeypatch.setattr(Normalizer, "key", lambda *arguments: (next(calls), key(*arguments))[1])
    rows = list(range(size))

    verdict = appearance_verdict(
        [request(i, i) for i in rows], snapshots_of(rows, rows, rows), Rule(SINCE, WITHIN)
    )

    assert verdict.result is Result.PASSED
    assert next(calls) == 2 * size


def test_a_slow_query_counts_an_operation_once_however_often_it_is_read():
    snapshots = [Snapshot(at, at + 1, ["0"], final=True) for at in (30.0, 31.0)]
    verdict = appearance_verdict([request(0, 0)], snapshots, Rule(SINCE, WITHIN, True, True), [])
    assert "whether 1 operation appeared" in verdict.measured
