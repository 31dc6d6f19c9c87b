"""A repeated alert and an action both read the status without a lock."""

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


def an_alert_is_acknowledged_twice(send):
    url = "/alert/" + person.post("/alert", json={**ALERT, "resource": uuid4().hex}).json()["id"]
    both_worked = send(*[lambda: person.put(f"{url}/action", json={"action": "ack"})] * 2)
    history = person.get(url).json()["alert"]["history"]
    return both_worked and sum(each["status"] == "ack" for each in history) == 2


with Visitor() as person:
    login = {"username": "admin@example.com", "password": os.environ["APP_PASSWORD"]}
    token = person.post("/auth/login", json=login).json()["token"]
    person.headers["Authorization"] = f"Bearer {token}"
    confirm(a_repeated_alert_undoes_its_acknowledgement)
    confirm(an_alert_is_acknowledged_twice)
