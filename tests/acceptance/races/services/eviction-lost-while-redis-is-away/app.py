"""Message templates, cached in Redis for a week. The bug: an eviction that fails is ignored."""

import json
import os

import redis
from flask_base import FIXED, Record, app, audit, db, migrate, request, sign_up

app.post("/signup")(sign_up)
cache = redis.Redis.from_url(
    os.environ["REDIS_URL"], socket_timeout=0.5, socket_connect_timeout=0.5
)


class Template(Record):
    __tablename__ = "templates"
    name = db.Column(db.String(80), nullable=False)
    content = db.Column(db.Text, nullable=False)
    version = db.Column(db.Integer, default=1)


def quietly(command, *args, **options):
    try:
        return command(*args, **options)
    except redis.RedisError as error:
        app.logger.warning("redis: %s", error)


@app.post("/templates")
def create():
    db.session.add(template := Template(name=request.json["name"], content=request.json["content"]))
    db.session.flush()
    audit("template.create", template.id)
    db.session.commit()
    return template.json("name", "content", "version"), 201


@app.put("/templates/<uuid:id>")
def update(id):
    if FIXED:
        cache.delete(f"template-{id}")
    template = Template.query.filter_by(id=id).with_for_update().first_or_404()
    template.content, template.version = request.json["content"], template.version + 1
    audit("template.update", id)
    db.session.flush()
    answer = template.json("name", "content", "version")
    db.session.commit()
    if FIXED:
        cache.delete(f"template-{id}")
    else:
        quietly(cache.delete, f"template-{id}")
    return answer


@app.get("/templates/<uuid:id>")
def show(id):
    if cached := quietly(cache.get, f"template-{id}"):
        return json.loads(cached)
    answer = db.get_or_404(Template, id).json("name", "content", "version")
    quietly(cache.set, f"template-{id}", json.dumps(answer), ex=7 * 86400)
    return answer


@app.get("/templates")
def templates():
    return [
        template.json("name", "version")
        for template in Template.query.order_by(Template.created_at)
    ]


if __name__ == "__main__":
    migrate()
