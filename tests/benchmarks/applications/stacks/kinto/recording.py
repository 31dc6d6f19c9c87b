"""Create an account and a list of tasks, and add, complete and delete a task."""

from visitor import Visitor

with Visitor() as person:
    person.put("/v1/accounts/gardener", json={"data": {"password": "purple-Walrus-52"}})
    person.auth = ("gardener", "purple-Walrus-52")

    collections = "/v1/buckets/default/collections"
    collection = person.post(collections, json={"data": {"title": "Garden"}}).json()["data"]["id"]

    records = f"{collections}/{collection}/records"
    task = {"description": "Water the roses", "status": "todo"}
    url = f"{records}/" + person.post(records, json={"data": task}).json()["data"]["id"]
    person.get(url)
    person.get(records)

    person.patch(url, json={"data": {"description": "Water the tulips", "status": "done"}})
    assert "Water the tulips" in person.get(url).text

    person.delete(url)
    assert person.get(records).json()["data"] == []
