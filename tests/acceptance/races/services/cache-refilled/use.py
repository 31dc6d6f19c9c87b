"""Ordinary use of one service: use.py SERVICE BASE_URL."""

import json
import sys
import time
import urllib.request

which, base = sys.argv[1], sys.argv[2].rstrip("/")


def do(method, path, body=None):
    request = urllib.request.Request(
        base + path,
        None if body is None else json.dumps(body).encode(),
        {"Content-Type": "application/json"},
        method=method,
    )
    return json.load(urllib.request.urlopen(request))


if which == "wallet":
    a, b = (
        do("POST", "/wallets", {"owner": "first"})["id"],
        do("POST", "/wallets", {"owner": "second"})["id"],
    )
    do("POST", f"/wallets/{a}/deposits", {"amount": 100})
    t = do("POST", "/transfers", {"source": a, "target": b, "amount": 30})["id"]
    do("POST", f"/transfers/{t}/confirm")
    do("GET", f"/transfers/{t}"), do("GET", f"/wallets/{a}"), do("GET", f"/wallets/{b}")
if which == "tracks":
    t = do("POST", "/tracks", {"name": "morning", "points": [3, 9, 4]})["id"]
    for _ in range(10):
        if do("GET", f"/tracks/{t}")["state"] == "scored":
            break
        time.sleep(0.3)
    do("GET", "/tracks")
if which == "lookups":
    t = do("POST", "/appointment-types", {"name": "checkup", "minutes": 15})["id"]
    do("GET", "/appointment-types")
    do("PUT", f"/appointment-types/{t}", {"name": "long checkup", "minutes": 30})
    do("GET", "/appointment-types")
    do("DELETE", f"/appointment-types/{t}")
    do("GET", "/appointment-types")
if which == "statuses":
    s = do("POST", "/status-lists", {"issuer": "registry", "size": 8})["id"]
    do("PATCH", f"/status-lists/{s}", {"index": 2, "status": "REVOKED"})
    do("PATCH", f"/status-lists/{s}", {"index": 5, "status": "SUSPENDED"})
    do("GET", f"/status-lists/{s}")
if which == "workflow":
    r = do("POST", "/runs", {"workflow": "invoice"})["id"]
    do("POST", f"/runs/{r}/steps", {"name": "render"})
    do("POST", f"/runs/{r}/steps/render/complete")
    do("GET", f"/runs/{r}/steps"), do("GET", f"/runs/{r}/events")
