"""An edit reads its record without a lock, and stores it with `deleted = FALSE`."""

from racing import confirm
from visitor import Visitor

RECORDS = "/v1/buckets/default/collections/tasks/records"


def an_edit_undoes_a_deletion(send):
    task = person.post(RECORDS, json={"data": {"status": "todo"}}).json()["data"]["id"]
    both_worked = send(
        lambda: person.patch(f"{RECORDS}/{task}", json={"data": {"status": "done"}}),
        lambda: person.delete(f"{RECORDS}/{task}"),
    )
    return both_worked and task in person.get(RECORDS).text


with Visitor() as person:
    person.put("/v1/accounts/racer", json={"data": {"password": "purple-Walrus-52"}})
    person.auth = ("racer", "purple-Walrus-52")
    confirm(an_edit_undoes_a_deletion)
