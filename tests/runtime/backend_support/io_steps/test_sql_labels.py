"""Labels of statements whose first word, first `FROM` or quoting is misleading."""

import pytest

from planc_runtime.backend_support.io_steps.sql_labels import labels
from planc_vocabulary.sql_errors import Dialect

MYSQL, POSTGRES = Dialect.MYSQL, Dialect.POSTGRES


@pytest.mark.parametrize(
    ("dialect", "sql", "expected"),
    [
        (POSTGRES, "WITH a AS (SELECT * FROM b) INSERT INTO t SELECT * FROM a", "INSERT t"),
        (POSTGRES, "WITH a AS (SELECT 1 FROM b FOR UPDATE) UPDATE t SET n = 1", "UPDATE t"),
        (POSTGRES, "with a as (delete from t returning *) select * from a", "DELETE t"),
        (POSTGRES, "WITH a AS (SELECT * FROM t) SELECT * FROM a", "SELECT t"),
        (POSTGRES, 'UPDATE ONLY db."public"."t" SET "it\'s;x" = 1; COMMIT', "UPDATE t,COMMIT"),
        (POSTGRES, "SELECT extract(epoch FROM at), a IS DISTINCT FROM b FROM t", "SELECT t"),
        (POSTGRES, r"SELECT E'\'; END', $x$; END $$ $x$, $1, '\'; COMMIT", "SELECT,COMMIT"),
        (MYSQL, r"""INSERT INTO `t` VALUES ('\'; COMMIT', "\"; COMMIT")""", "INSERT t"),
        (MYSQL, "# it's\nUPDATE IGNORE t SET n = n--1; COMMIT", "UPDATE t,COMMIT"),
    ],
)
def test_a_statement_is_named_by_what_it_does(dialect, sql: str, expected: str) -> None:
    assert ",".join(labels(sql, dialect)) == expected
