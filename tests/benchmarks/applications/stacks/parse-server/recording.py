"""Sign up, log in, and add, review, rename and delete a book."""

from visitor import Visitor

with Visitor() as person:
    person.headers["X-Parse-Application-Id"] = "library"
    account = {"username": "librarian", "password": "purple-Walrus-52"}
    person.post("/parse/users", json=account)
    session = person.post("/parse/login", json=account).json()
    person.headers["X-Parse-Session-Token"] = session["sessionToken"]

    books, access = "/parse/classes/Book", {session["objectId"]: {"read": True, "write": True}}
    book = person.post(books, json={"title": "Alpine flowers", "ACL": access}).json()["objectId"]
    person.get(f"{books}/{book}")
    person.get(books)

    pointer = {"__type": "Pointer", "className": "Book", "objectId": book}
    person.post("/parse/classes/Review", json={"book": pointer, "text": "Lovely pictures"})

    person.put(f"{books}/{book}", json={"title": "Alpine grasses"})
    assert "Alpine grasses" in person.get(f"{books}/{book}").text

    person.delete(f"{books}/{book}")
    assert person.get(books).json()["results"] == []
