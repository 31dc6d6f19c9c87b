"""Charges each order of the broker. With SWEEPS=true, also those that have waited for 15 s."""

import os
import time

from web import send, sql

since = {}
while True:
    try:
        due = [send(os.environ["BROKER"])]
    except OSError:
        due = []
        time.sleep(0.05)
    since = {
        e["id"]: since.get(e["id"], time.monotonic())
        for e in sql("select id from orders where charge is null")
    }
    if os.environ["SWEEPS"] == "true":
        due += [id for id, began in since.items() if time.monotonic() - began > 15]
    for id in since.keys() & set(due):
        time.sleep(float(os.environ["DELAY"]))
        charge = send(os.environ["PAYMENTS"] + "/charges", {"order": id}, timeout=5)
        sql("update orders set charge = ? where id = ?", charge["id"], id)
