"""A query leaves a field out on purpose only if it names its columns."""

import pytest

import planc_runtime.api as planc
from planc_runtime.engine.verdicts.selected_fields import selects_fields
from planc_runtime.plan.actions import Step


@pytest.mark.parametrize(
    ("query", "returned", "is_selected"),
    [
        ("select id, total from orders", ["id", "total"], True),
        ("SELECT o.ID, count(*) AS n FROM orders o", ["id", "n"], True),
        ("select * from orders order by id", ["id"], False),
        ("select o.* from orders o order by id", ["id"], False),
        ("select document from orders", ["id", "total"], False),
        ("select paid_id from orders", ["id"], False),
    ],
)
def test_a_query(query: str, returned: list[str], is_selected: bool) -> None:
    operation = planc.operation("orders", [], planc.query(query))
    client = planc.client("db", over="sql", operations=[operation])

    assert selects_fields(Step("call", (client, "orders")), returned, ["amount"]) is is_selected
