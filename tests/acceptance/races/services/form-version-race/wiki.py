"""An edit sends the version of its form. With RACY=true, only an earlier query checks that."""

import os
import sys

from web import serve, sql

is_racy = os.environ["RACY"] == "true"


def answer(method, path, body):
    [page] = sql("select * from pages")
    if method == "GET":
        return 200, page
    update = "update pages set text = ?, version = version + 1 where version = ? or ? returning id"
    if page["version"] != body["version"] or not sql(
        update, body["text"], body["version"], is_racy
    ):
        return 409, {"error": "someone else has changed this page"}
    return 200, {"saved": True}


sql("create table if not exists pages (id integer primary key, text, version)")
sql("insert or ignore into pages values (1, 'empty', 1)")
serve(sys.argv[1], 8000, answer)
