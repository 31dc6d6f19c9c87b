"""A repeated alert reads the status without a lock, and then stores it again."""

import os
from uuid import uuid4

from racing import confirm
from visitor import Visitor

ALERT = {"event": "DiskFull", "environment": "Production", "severity": "major", "service": ["Shop"]}


def a_repeated_alert_undoes_its_acknowledgement(send):
    alert = {**ALERT, "resource": uuid4().hex}
    url = "/alert/" + person.post("/alert", json=alert).json()["id"]
    both_worked = send(
        lambda: person.post("/alert", json=alert),
        lambda: person.put(f"{url}/action", json={"action": "ack"}),
    )
    return both_worked and person.get(url).json()["alert"]["status"] != "ack"


with Visitor() as person:
    login = {"username": "admin@example.com", "password": os.environ["APP_PASSWORD"]}
    token = person.post("/auth/login", json=login).json()["token"]
    person.headers["Authorization"] = f"Bearer {token}"
    confirm(a_repeated_alert_undoes_its_acknowledgement)
