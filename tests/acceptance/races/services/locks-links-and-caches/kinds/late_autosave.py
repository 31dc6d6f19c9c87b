"""An autosave puts a handed-in assignment back to 'working', while its task stays done.

The healthy twin: FOR UPDATE.
"""

from web import BUGGY, Refuse, listing, route

TABLES = {
    "tasks": "title text, status text",
    "assignments": "task_id int references tasks, status text, draft text",
}


@route("POST /tasks")
def create(db, title):
    with db.tx():
        task = db.one("insert into tasks (title, status) values (?, 'open') returning id", title)
        db("insert into assignments (task_id, status, draft) values (?, 'working', '')", task)
    return {"id": task}


def load(db, task):
    row, status = db.one(
        "select id, status from assignments where task_id = ?" + ("" if BUGGY else " for update"),
        task,
    )
    if status != "working":
        raise Refuse(409, "already handed in")
    return row, status


@route("PUT /tasks/#/draft")
def autosave(db, task, text):
    with db.tx():
        row, status = load(db, task)
        db("update assignments set status = ?, draft = ? where id = ?", status, str(text), row)


@route("POST /tasks/#/submit")
def submit(db, task, text):
    with db.tx():
        row, _ = load(db, task)
        db("update assignments set status = 'handed in', draft = ? where id = ?", str(text), row)
        db("update tasks set status = 'done' where id = ?", task)


listing(
    "GET /tasks/#",
    "select t.status, a.status as assignment, draft from tasks t join assignments a on "
    "task_id = t.id where t.id = ?",
)
