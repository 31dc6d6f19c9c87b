"""A test command on one kept connection.

Its arguments are paths, habits, pauses in seconds, and the `start` or `end` of a fault to wait for.
"""

import json
import os
import sys
import time
from http.client import HTTPConnection
from pathlib import Path

words = sys.argv[1:]
connection = HTTPConnection(os.environ.get("HOST") or os.environ["PLANC_SITE_HOST"], 8000)
wanted = {"unavailable": [503], "tolerant": [200, 503]}
statuses = next((wanted[each] for each in words if each in wanted), [200])


def works(path):
    try:
        connection.request("GET", path)
        with connection.getresponse() as response:
            return response.status in statuses or "careless" in words
    except OSError:
        connection.close()
        return "careless" in words or "lenient" in words


def has_reached(phase):
    log = Path(os.environ["PLANC_JUNIT"]).parents[1] / "events.jsonl"
    events = map(json.loads, log.read_text().split("\n")[:-1])
    return any("trouble" in each and each["phase"] == phase for each in events)


for word in words:
    while word in ("start", "end") and not has_reached(word):
        time.sleep(0.01)
    if word[0].isdigit():
        time.sleep(float(word))
    while word[0] == "/" and not works(word):
        if "retries" not in words:
            sys.exit(f"{word} failed")
        time.sleep(0.02)
