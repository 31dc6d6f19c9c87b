"""Only `without` leaves a field out of a comparison."""

import planc_runtime.api as planc
from planc_runtime.engine.watches.selected_fields import excluded_fields
from planc_runtime.plan.statements.actions import Step


def test_a_query_excludes_nothing_by_naming_its_columns() -> None:
    operation = planc.operation("orders", [], planc.query("select id, total from orders"))
    client = planc.client("db", over="sql", operations=[operation])

    assert excluded_fields(Step("call", (client, "orders"))) == set()
