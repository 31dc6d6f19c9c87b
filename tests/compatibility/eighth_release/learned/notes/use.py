"""The recorded session: log in, write a note and read it."""

import json
import os
from urllib.request import Request, urlopen

headers = {"Content-Type": "application/json"}


def send(path, body=None):
    data = body and json.dumps(body).encode()
    return json.load(urlopen(Request(os.environ["PLANC_URL"] + path, data, headers)))


session = send("/login", {"username": "ada", "password": "correct-horse-7"})
headers["Authorization"] = f"Bearer {session['token']}"
note = send("/notes", {"text": "Water the plants"})
send(f"/notes/{note['id']}")
