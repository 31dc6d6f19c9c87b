"""A field of a list of records is the list of its values, and does not fail a healthy system."""

import pytest

from .families.plans import plan
from .runner import verdict_and_reason

pytestmark = pytest.mark.process

CLIENT = 'rows(k) GET "/rows/{k}" returns json.value'
MOCK = 'mock billing { GET "/price" -> 200 }'
BODY = """expect billing.requests.path == []
  http GET "{billing.url}/price"
  expect billing.requests.path == ["/price"]
  expect call api.rows("a-b") has value.a == [1]
  expect call api.rows("a-b") has (value.c or none) == none"""


def test_the_requests_of_a_mock_and_a_json_list(tmp_path):
    template = plan("conditional", CLIENT, "", BODY, declarations=MOCK)

    verdict, reason = verdict_and_reason(tmp_path, template, "healthy")

    assert verdict == "passed", reason


@pytest.mark.parametrize(
    ("condition", "wanted"),
    [
        ("sorted([{ a: 10, b: 1 }, { a: 9, b: 3 }, { a: 9, b: 2 }] by a).b == [3, 2, 1]", "passed"),
        ("sorted([] by a).b == []", "passed"),
        ("sorted([{ a: 1 }, { b: 1 }] by a) != []", "failed"),
        ('(sorted([{ a: 1 }, { a: "1" }] by a) or none) == none', "inconclusive"),
        ("sorted([2, 1] by a) == [1, 2]", "failed"),
    ],
)
def test_records_are_sorted_by_a_field(tmp_path, condition, wanted):
    template = plan("conditional", CLIENT, "", f"expect {condition}")

    verdict, reason = verdict_and_reason(tmp_path, template, "healthy")

    assert verdict == wanted, reason
