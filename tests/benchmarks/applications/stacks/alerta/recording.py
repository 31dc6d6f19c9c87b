"""Log in, raise an alert, acknowledge and annotate it, correct the note and delete the alert."""

import os

from visitor import Visitor

with Visitor() as person:
    login = {"username": "admin@example.com", "password": os.environ["APP_PASSWORD"]}
    token = person.post("/auth/login", json=login).json()["token"]
    person.headers["Authorization"] = f"Bearer {token}"

    alert = {
        "resource": "webserver",
        "event": "DiskFull",
        "environment": "Production",
        "severity": "major",
        "service": ["Shop"],
        "text": "The disk is almost full",
    }
    url = "/alert/" + person.post("/alert", json=alert).json()["id"]
    person.get(url)
    person.get("/alerts")
    person.put(f"{url}/action", json={"action": "ack", "text": "Seen by the night shift"})

    note = person.put(f"{url}/note", json={"text": "Looking into it"}).json()["id"]
    person.get(f"{url}/notes")
    person.put(f"{url}/note/{note}", json={"text": "Old logs were removed"})
    assert "Old logs were removed" in person.get(f"{url}/notes").text

    person.delete(url)
    assert person.get("/alerts").json()["total"] == 0
