"""Comment on an article, and write, correct and delete a reply. A cookie permits the changes."""

from visitor import Visitor

with Visitor() as person:
    article = {"uri": "/articles/baking-bread/"}
    comment = {"title": "Baking bread", "author": "Reader", "text": "Thanks for the recipe"}
    parent = person.post("/new", params=article, json=comment).json()["id"]
    person.get("/", params=article)

    reply = {"author": "Baker", "text": "Try it with rye", "parent": parent}
    url = f"/id/{person.post('/new', params=article, json=reply).json()['id']}"
    person.get(url, params={"plain": 1})

    person.put(url, json={"text": "Try it with spelt"})
    assert "Try it with spelt" in person.get(url, params={"plain": 1}).text

    person.delete(url, headers={"Content-Type": "application/json"})
    assert "Try it with spelt" not in person.get("/", params=article).text
