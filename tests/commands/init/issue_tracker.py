"""A tracker with the usual kinds of writes, behind the conventions of several frameworks.

Like many real ones, it reports success whether or not a change has found anything to change.
"""

import json
import re
import sqlite3
from urllib.parse import parse_qsl, quote, urlencode, urlsplit

SCHEMA = """
create table projects (id integer primary key, title text);
create table labels (id integer primary key, title text);
create table issues (id integer primary key, project_id references projects, title text, size text,
  done default 0, status_id default 1, due default '2020-01-01', deleted_at);
create table comments (id integer primary key, issue_id references issues, title text);
create table stars (subject_type text, subject_id integer);
insert into stars values ('Project', 1);
create table taggings (issue_id references issues, label_id references labels);
create table settings (id integer primary key, title text);
insert into settings values (1, '');
"""
ACTIONS = {
    "star": "insert into stars values ('Issue', :id)",
    "unstar": "delete from stars where subject_type = 'Issue' and subject_id = :id",
    "tag": "insert into taggings values (:id, :label_id)",
    "untag": "delete from taggings where issue_id = :id and label_id = :label_id",
    "trash": "update issues set deleted_at = datetime() where id = :id",
    "restore": "update issues set deleted_at = null where id = :id",
}
METHODS = {"create": "POST", "update": "PATCH", "delete": "DELETE", "get": "GET"}


class Rest:
    suffix = ""

    def __init__(self):
        self.database = sqlite3.connect(":memory:", isolation_level=None)
        self.database.executescript(SCHEMA)

    def act(self, verb, noun, fields):
        if fields.get("size", "small") != "small":
            return None
        names, row = [each for each in fields if each != "id"], "where id = :id"
        queries = {
            "create": f"insert into {noun}s ({','.join(names)}) values (:{',:'.join(names)})",
            "update": f"update {noun}s set {','.join(f'{e} = :{e}' for e in names)} {row}",
            "delete": f"delete from {noun}s {row}",
            "get": f"select id, title from {noun}s {row}",
        }
        cursor = self.database.execute((queries | ACTIONS)[verb], {"id": 1, **fields})
        if verb == "get":
            return dict(zip(("id", "title"), cursor.fetchone() or (), strict=False))
        return self.created(noun, cursor.lastrowid) if verb == "create" else {"ok": True}

    def created(self, noun, key):
        return {"id": key}

    def request(self, person, verb, noun, fields):
        key = f"/{fields.pop('id')}" if "id" in fields else ""
        path = f"{noun}s{key}" + f"/{verb}" * (verb in ACTIONS) + self.suffix
        person.api(METHODS.get(verb, "POST"), path, fields or None)

    def answer(self, method, path, headers, body):
        try:
            result = self.result(method, path, json.loads(body or "{}"))
        except (sqlite3.Error, AttributeError, KeyError, TypeError):
            result = None
        return 200 if result else 400, [], json.dumps(result)

    def result(self, method, path, fields):
        noun, key, verb = re.match(r"/api/(\w+)s/?(\d*)/?(\w*)", path).groups()
        verb = verb or next(each for each in METHODS if METHODS[each] == method)
        return self.act(verb, noun, fields | ({"id": int(key)} if key else {}))


class Extensions(Rest):
    suffix = ".json"


class Links(Rest):
    def created(self, noun, key):
        return {"url": f"http://localhost/api/{noun}s/{key}"} if noun == "comment" else {"id": key}


class GraphQl(Rest):
    def request(self, person, verb, noun, fields):
        kind = "query" if verb == "get" else "mutation"
        query = f"{kind}($input: Input) {{ {verb}{noun.title()}(input: $input) {{ id }} }}"
        person.api("POST", "graphql", {"query": query, "variables": {"input": fields}})

    def result(self, method, path, fields):
        name = re.search(r"([a-z]+)([A-Z]\w+)", fields["query"])
        found = self.act(name[1], name[2].lower(), fields["variables"]["input"])
        return {"data": {name[0]: found}} if found else {"errors": [{"message": "No"}]}


class Trpc(Rest):
    def request(self, person, verb, noun, fields):
        path, batch = f"trpc/{noun}.{verb}?batch=1", {"0": {"json": fields}}
        if verb == "get":
            person.api("GET", path + f"&input={quote(json.dumps(batch))}" * bool(fields))
        else:
            person.api("POST", path, batch)

    def result(self, method, path, fields):
        name, query = re.search(r"(\w+)\.(\w+)", path), dict(parse_qsl(urlsplit(path).query))
        batch = fields or json.loads(query.get("input", '{"0": {"json": {}}}'))
        found = self.act(name[2], name[1], batch["0"]["json"])
        return found and [{"result": {"data": {"json": found}}}]


class Forms(Rest):
    """Each form leads to a list with ten rows, even if it is refused. Only lists have ids."""

    def request(self, person, verb, noun, fields):
        if verb != "get":
            key = f"/{fields.pop('id')}" if "id" in fields else ""
            body = urlencode({k: int(v) if isinstance(v, bool) else v for k, v in fields.items()})
            kind = "application/x-www-form-urlencoded"
            person("POST", f"/{noun}s{key}/{verb}", body, content_type=kind)
        person("GET", f"/{noun}s")

    def answer(self, method, path, headers, body):
        table, url = re.match(r"/(\w+)", path)[1], urlsplit(path)
        if f"table {table} " not in SCHEMA:
            return 404, [], ""
        if method == "POST":
            fields = {k: int(v) if v.isdigit() else v for k, v in parse_qsl(body)}
            self.result(method, f"/api{path}", fields)
            return 302, [("location", f"/{table}")], ""
        query = f"select id, title from {table} where instr(title, ?) limit 10"
        rows = self.database.execute(query, [dict(parse_qsl(url.query)).get("term", "")])
        links = (f'<li><a href="/{table}/{key}">{title}</a>' for key, title in rows)
        return 200, [], '<form><input name="term"></form>' + "".join(links)
