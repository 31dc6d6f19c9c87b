"""The rows that show that a query could return the id of a deletion."""

import pytest

from planc_runtime.checkers.cross_service.appearances import IdentifiedRequest
from planc_runtime.checkers.cross_service.id_shapes import similar_rows
from planc_runtime.history.operation import Operation, Outcome

UUID, OTHER_UUID = "0f8fad5b-d9cb-469f-a165-70867728950e", "7C9E6679742540DE944BE07FC1F90AE7"


@pytest.mark.parametrize(
    ("args", "id_", "similar", "other"),
    [
        ((7, 1000007), "tea1000007", "tea1000123", "milk1000123"),
        ((1, 1000001), "a.b+1000001@x.org", "a.b+1000002@x.org", "axb+1000002@x.org"),
        ((1000007,), 1000007, "1000123", 12),
        ((9,), 9, 10, "tea"),
        (("apple",), "apple", "pear", 12),
        ((UUID,), UUID, OTHER_UUID, "shipped"),
        ((1000007,), {"item": "tea1000007"}, {"item": "tea1000008"}, {"item": None}),
        ((3, 1000007), [3, "tea1000007"], [4, "tea1000008"], ["tea1000008", 4]),
    ],
)
def test_a_row_may_differ_only_in_what_the_operation_supplied(args, id_, similar, other):
    requests = [
        IdentifiedRequest(Operation(0, 0, "delete", args, 0.0, 0.0, 1.0, Outcome.OK), True, id_)
    ]

    assert similar_rows(requests, [similar]) == 1
    assert similar_rows(requests, [other]) == 0
