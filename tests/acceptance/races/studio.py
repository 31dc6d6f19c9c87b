"""A video service whose uploads start a job. MODE lists the switches."""

import json
import os
import sqlite3
import threading
import time
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

MODE = os.environ["MODE"].split()
PRODUCT = os.environ["PRODUCT"]
BUGGY = "buggy" in MODE
DELAY = 7.0 if "slow" in MODE else 0.3
KEY = "id integer primary key" if PRODUCT == "sqlite" else "id serial primary key"


def connect():
    if PRODUCT == "sqlite":
        return sqlite3.connect(os.environ["FILE"], timeout=20, isolation_level=None)
    login = {"host": "db.test", "user": "theatre", "password": "planc", "autocommit": True}
    if PRODUCT == "postgres":
        # The service loads only the driver of its own database.
        import psycopg  # noqa: PLC0415

        return psycopg.connect(dbname="theatre", **login)
    # The service loads only the driver of its own database.
    import pymysql  # noqa: PLC0415

    return pymysql.connect(database="theatre", **login)


def sql(text, *values):
    with closing(connect()) as connection:
        cursor = connection.cursor()
        cursor.execute(text if PRODUCT == "sqlite" else text.replace("?", "%s"), values)
        return list(cursor.fetchall()) if cursor.description else []


def save_state(video, state):
    """The bug saves the whole row, as an ORM does."""
    for (title,) in sql("select title from videos where id = ?", video):
        if BUGGY:
            sql("update videos set title = ?, state = ? where id = ?", title, state, video)
        else:
            sql("update videos set state = ? where id = ?", state, video)


def upload():
    [(video,)] = sql("insert into videos (title, state) values ('untitled', 'raw') returning id")
    if "jobless" not in MODE:
        threading.Timer(DELAY, save_state, [video, "ready"]).start()
    return video


def rename(video):
    sql("update videos set title = 'holiday' where id = ?", video)


def touch(video):
    save_state(video, "raw")


def play(video):
    for title, views in sql("select title, views from videos where id = ?", video):
        if BUGGY:
            sql("update videos set title = ?, views = ? where id = ?", title, views + 1, video)
        else:
            sql("update videos set views = views + 1 where id = ?", video)


def beat():
    while True:
        time.sleep(1)
        sql("insert into videos (title, state) values ('test card', 'ready')")


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path.startswith("/play/"):
            play(int(self.path.rpartition("/")[2]))
        self.reply({"length": 90})

    def do_POST(self):
        _, action, *arguments = self.path.split("/")
        actions = {"upload": upload, "rename": rename, "touch": touch}
        try:
            self.reply(actions[action](*map(int, arguments)))
        except Exception:
            self.reply(None, 500)

    def reply(self, value, status=200):
        body = json.dumps({"value": value}).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


if __name__ == "__main__":
    sql(f"create table if not exists videos ({KEY}, title text, state text, views int default 0)")
    if "timer" in MODE:
        threading.Thread(target=beat, daemon=True).start()
    ThreadingHTTPServer(("0.0.0.0", 8000), Handler).serve_forever()
