"""A dispatcher whose bugs lie between no two statements. See theatre.py."""

from http.server import HTTPServer, ThreadingHTTPServer

import theatre
from library import mail
from theatre import BUGGY, KEY, MODE, Refused, unit

TABLES = {
    "tasks": ("state text", "(state) values ('new'), ('new'), ('new')"),
    "claims": ("task int", ""),
    "shifts": ("is_on int", "(is_on) values (1), (1)"),
    "plates": ("number int unique", "(number) values (1), (9)"),
    "permits": ("state text", "(state) values ('new')"),
    "outbox": ("permit int", ""),
}


def claim(sql):
    lock = "for update skip locked" if "skips" in MODE else "" if BUGGY else "for update"
    oldest = f"select id from tasks where state = 'new' order by id limit 1 {lock}"
    if not BUGGY:
        sql("begin")  # Inside a transaction, a hold would show the race too.
    for (task,) in sql(f"update tasks set state = 'taken' where id = ({oldest}) returning id"):
        sql("insert into claims (task) values (?)", task)
        sql("commit")
        return task
    raise Refused(409)


def leave(sql, driver):
    """The last driver on duty may not leave, but each statement counts the other one."""
    on_duty = "select n from (select sum(is_on) n from shifts) counted"
    sql(f"update shifts set is_on = 0 where id = ? and ({on_duty}) > 1", int(driver))


def register(sql):
    """In InnoDB, both calls get the lock on the gap, and then each insertion awaits the other."""
    sql("begin")
    if not sql("select 1 from plates where number = 5 for update"):
        sql("insert into plates (number) values (5)")
    sql("commit")


def approve(sql):
    sql("begin immediate")
    if not sql("update permits set state = 'approved' where state = 'new' returning id"):
        raise Refused(409)
    if not BUGGY:
        sql("insert into outbox (permit) values (1)")
    sql("commit")
    if BUGGY:
        mail()
    else:
        relay(sql)


def relay(sql):
    if sql("select 1 from outbox"):
        mail()
        sql("delete from outbox")


class Handler(theatre.Handler):
    def call(self, route, arguments):
        with unit(is_atomic=False) as sql:
            return route(sql, *arguments)


if __name__ == "__main__":
    theatre.ROUTES = (claim, leave, register, approve)
    with unit(is_atomic=False) as setup:
        for name, (columns, rows) in TABLES.items():
            setup(f"create table if not exists {name} ({KEY}, {columns})")
            if rows and not setup(f"select 1 from {name}"):
                setup(f"insert into {name} {rows}")
        relay(setup)
    (HTTPServer if "single" in MODE else ThreadingHTTPServer)(("", 8000), Handler).serve_forever()
