"""A board of tasks whose routes are in the query, and whose links change data.

Below `/api` it has the same tables as JSON, where a record's own id is not the first.
"""

import json
import sqlite3
from urllib.parse import parse_qsl, urlsplit

SCHEMA = """
create table lists (id integer primary key, title text);
create table cards (id integer primary key, list_id references lists, title text,
  is_closed default 0, views default 0, is_seen default 0, clicks default 0);
"""
MENU = "".join(f'<a href="/?unit={e}Unit">' for e in ("List", "Card", "CardState"))


class Board:
    def __init__(self):
        self.database = sqlite3.connect(":memory:", isolation_level=None)
        self.database.executescript(SCHEMA)

    def one(self, query, *values):
        return next(iter(self.database.execute(query, values).fetchall()), [None])[0]

    def add_list(self, title):
        return self.one("insert into lists values (null, ?) returning id", title)

    def add_card(self, owner, title):
        query = "insert into cards (list_id, title) values (?, ?) returning id"
        return self.one(query, owner, title)

    def change(self, card, change, *values):
        return self.one(f"update cards set {change} where id = ? returning title", *values, card)

    def answer(self, method, path, headers, body):
        if path.startswith("/api/"):
            result = self.api(method, path.split("/")[2:], json.loads(body or "{}"))
            return 200 if result else 404, [], json.dumps(result)
        result = self.page(dict(parse_qsl(f"{urlsplit(path).query}&{body}")))
        if result and result.startswith("/"):
            return 302, [("location", result)], ""
        return (200, [], MENU + result) if result else (404, [], "")

    def page(self, fields):
        owner, card, title = map(fields.get, ("list_id", "card_id", "title"))
        match fields.get("unit"), fields.get("action"):
            case None, None:
                return '<input type="checkbox" name="copyDefaultRoles">'
            case "ListUnit", "save":
                return f"/?unit=ListUnit&action=show&list_id={self.add_list(title)}"
            case "ListUnit", "show":
                rows = self.database.execute("select * from cards where list_id = ?", [owner])
                return "".join(f'<a href="/?card_id={e[0]}">{e[2]}</a>' for e in rows) or "empty"
            case "CardUnit", "save":
                self.add_card(owner, title)
                return f"/?unit=ListUnit&action=show&list_id={owner}"
            case "CardUnit", "show":
                return self.change(card, "views = views + 1")
            case "CardUnit", "open":
                return self.change(card, "is_seen = 1")
            case "CardUnit", "follow":
                return f"/to/{self.change(card, 'clicks = clicks + 1')}"
            case "CardUnit", "jump":
                return "/"
            case "CardStateUnit", "close":
                return self.change(card, "is_closed = 1") and "/"
            case "CardUnit", "remove":
                return self.one("delete from cards where id = ? returning '/'", card)
        return None

    def api(self, method, path, fields):
        match method, *path:
            case "POST", "lists":
                return {"id": self.add_list(fields["title"])}
            case "POST", "cards":
                return self.created(self.add_card(None, fields["title"]))
            case "PUT", "cards", card:
                return {"title": self.change(card, "title = ?", fields["title"])}
            case "POST", "lists", owner, "cards":
                parents = {"user": {"id": 1}, "list": {"id": int(owner)}}
                return {"id": self.add_card(owner, fields["title"]), **parents, "number": 1}
            case "GET", "lists", owner, "cards", "1":
                return self.one("select title from cards where list_id = ?", owner)
            case "DELETE", "lists", owner, "cards", "1":
                return self.one("delete from cards where list_id = ? returning 1", owner)
        return None

    def created(self, card):
        return {"data": {"user_id": 1, "objectId": card}}
