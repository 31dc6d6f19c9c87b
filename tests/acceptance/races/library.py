"""A lending library whose bugs only a client or another service can see. See theatre.py."""

import json
import os
import urllib.request
from contextlib import nullcontext, suppress
from http.server import ThreadingHTTPServer

import theatre
from theatre import KEY, LOCK, MODE, Refused, unit

TABLES = {
    "books": ("copies int, state text", "(copies, state) values (7, 'new')"),
    "cards": ("cents int", "(cents) values (500), (500)"),
    "reading_sessions": ("minutes int, expired int", "(minutes, expired) values (0, 0)"),
    "tickets": ("number int", ""),
    "sales": ("book int", ""),
    "gifts": ("book int", ""),
    "sessions": ("token text, last_call text", ""),
}
FUNCTION = """create or replace function credit(card int, amount int) returns void language sql
as 'update cards set cents = cents + amount where id = card'"""
cache, wishes, bans = {}, [], []


def lend(sql):
    if sql("select copies from books" + LOCK) == [(0,)]:
        raise Refused(409)
    sql("update books set copies = copies - 1")
    cache.clear()


def reserve(sql, quota, status):
    if bans or sql("select count(*) from sales")[0][0] >= int(quota):
        if "limiter" in MODE:
            bans.append("too many calls")
        raise Refused(int(status))
    sql("insert into sales (book) values (1)")


def buy(sql):
    [[left]] = sql("select copies from books" + LOCK)
    if not left:
        raise Refused(409)
    sql("update books set copies = ?", left - 1)
    sql("insert into sales (book) values (1)")


def change_state(sql, state):
    if sql("select state from books" + LOCK) != [("new",)]:
        raise Refused(409)
    sql("update books set state = ?", state)


def sell(sql):
    change_state(sql, "sold")
    sql("insert into sales (book) select 1 where not exists (select 1 from sales)")


def donate(sql):
    change_state(sql, "given")
    sql("insert into gifts (book) select 1 where not exists (select 1 from gifts)")


def announce(sql):
    change_state(sql, "announced")
    mail()


def remind(sql):
    """The state is a lock, which two calls can get. The later one mostly has nothing to do."""
    change_state(sql, "reminding")
    if sql("select 1 from reading_sessions where expired = 0"):
        mail()
        sql("update reading_sessions set expired = 1")
    sql("update books set state = 'new'")


def mail():
    headers = {"Idempotency-Key": "book-1"} if "keyed" in MODE else {}
    request = urllib.request.Request(
        os.environ["MAIL"] + "/mails", json.dumps({}).encode(), headers
    )
    urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request).close()


def draw(sql):
    [[count]] = sql("select count(*) from tickets")
    sql("insert into tickets (number) values (?)", count + 1)


def give(sql):
    for card, amount in ((1, -200), (2, 200)):
        if "function" in MODE:
            sql("select credit(?, ?)", card, amount)
        else:
            sql("update cards set cents = cents + ? where id = ?", amount, card)


def prolong(sql):
    [[minutes]] = sql("select minutes from reading_sessions" + LOCK)
    sql("update reading_sessions set minutes = ?", minutes + 30)


def wish(sql):
    wishes.append("more books")


def scan(sql):
    sql("select lo_from_bytea(0, 'page')")


def tickets(sql):
    return [*wishes, *(number for [number] in sql("select number from tickets"))]


def total(sql):
    return sql("select sum(cents) from cards")[0][0]


def copies(sql):
    if not cache:
        cache["copies"] = sql("select copies from books")[0][0]
    return cache["copies"]


class Handler(theatre.Handler):
    def call(self, route, arguments):
        with unit(is_atomic=False) as sql:
            earlier = sql("select last_call from sessions")
        value = False
        with suppress(Refused) if "polite" in MODE else nullcontext(), unit() as sql:
            value = route(sql, *arguments)
        if "trail" in MODE and self.command == "POST" and earlier:
            # No bug: a session keeps the last pages as best it can.
            with unit(is_atomic=False) as sql:
                sql("update sessions set last_call = ?", f"{earlier[0][0]} {self.path}")
        return True if value is None else value


def connect_with_function(connect=theatre.connect):
    connection = connect()
    connection.create_function("twice", 1, lambda number: 2 * number, deterministic=True)
    return connection


if __name__ == "__main__":
    writes = (lend, reserve, buy, sell, donate, announce, draw, give, prolong, wish, scan, remind)
    theatre.ROUTES = (theatre.login, *writes, tickets, total, copies)
    if "index" in MODE:
        theatre.connect = connect_with_function
    with unit(is_atomic=False) as setup:
        for name, (columns, rows) in TABLES.items():
            setup(f"create table if not exists {name} ({KEY}, {columns})")
            if rows and not setup(f"select 1 from {name}"):
                setup(f"insert into {name} {rows}")
        if "index" in MODE:
            setup("create index if not exists doubled on reading_sessions (twice(minutes))")
            setup(
                "create table if not exists extras (doc text, part as (json_extract(doc, '$.a')))"
            )
        if "function" in MODE:
            setup(FUNCTION)
    ThreadingHTTPServer(("", 8000), Handler).serve_forever()
