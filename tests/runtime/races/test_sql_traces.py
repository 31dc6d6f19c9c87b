"""Labels, the analysis of rollbacks and the traces all take the same text for code."""

import pytest

from planc_runtime.backend_support.io_steps.sql_labels import labels
from planc_runtime.clients.sql.rollback_analysis import analyze_query
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.interfaces.sql_tokens import tokens
from planc_runtime.races.record.sql_traces import mentions, nests_connections, without_literals
from planc_vocabulary.sql_errors import Dialect

NO_CODE = {
    Dialect.POSTGRES: ["$${}$$", "$a$ $$ {} $a$", r"E'\'{}'", "/* /* */ {} */", "'it''s {}'"],
    Dialect.MYSQL: ["# {}\n", "-- it's {}\n", "'a' '{}'", "/* /* {} */"],
    Dialect.SQLITE: ["'{}'", "-- {}\n"],
}
CASES = [(dialect, form) for dialect, forms in NO_CODE.items() for form in forms]


def statement(sql, dialect):
    return SqlStatement("web", "1", labels(sql, dialect)[0], sql, 0.0, dialect=dialect)


@pytest.mark.parametrize(("dialect", "form"), CASES)
def test_a_string_or_a_comment_is_no_code(dialect, form):
    sql, other = (f"update notes set t = {form.format(e)}" for e in ("orders; commit", "x"))
    query = analyze_query(sql, dialect)

    assert "".join(each.text for each in tokens(sql, dialect)) == sql
    assert labels(sql, dialect) == ["UPDATE notes"]
    assert (query.several, query.ends) == (False, False)
    assert not mentions(statement(sql, dialect), ["orders"])
    assert without_literals(statement(sql, dialect)) == without_literals(statement(other, dialect))


@pytest.mark.parametrize(("dialect", "form"), CASES)
def test_code_continues_after_it(dialect, form):
    sql = f"update notes set t = {form.format('x')}; delete from orders; commit"

    assert labels(sql, dialect) == ["UPDATE notes", "DELETE orders", "COMMIT"]
    assert analyze_query(sql, dialect).ends
    assert mentions(statement(sql, dialect), ["orders"])


def test_a_table_is_named_only_as_a_whole():
    query = statement(
        'select lines from Shop."Order-Lines", "a-order-x", items_2', Dialect.POSTGRES
    )
    tables = ["shop.order-lines", "ITEMS_2", "items", "rder-lines", "order-line", "lines-order"]

    assert [each for each in tables if mentions(query, [each])] == tables[:2]


def test_the_body_of_do_is_code():
    block = statement("do $b$ begin update orders set t = 'notes'; end $b$", Dialect.POSTGRES)

    assert (mentions(block, ["orders"]), mentions(block, ["notes"])) == (True, False)


@pytest.mark.parametrize(
    ("texts", "nests"),
    [
        (["web 1 BEGIN", "web 2 SELECT", "web 1 COMMIT"], True),
        (["web 1 BEGIN", "web 1 SELECT", "web 1 COMMIT", "web 2 SELECT"], False),
        (["web 1 SELECT", "web 2 SELECT"], False),
        (["web 1 BEGIN", "api 2 SELECT", "web 1 COMMIT"], False),
        (["worker 1 BEGIN", "worker 2 SELECT"], False),
    ],
)
def test_a_second_connection_is_nested_only_in_a_transaction_of_its_node(texts, nests):
    words = map(str.split, texts)
    statements = [SqlStatement(node, connection, sql, sql, 0.0) for node, connection, sql in words]

    assert nests_connections(statements, ["worker"]) is nests
