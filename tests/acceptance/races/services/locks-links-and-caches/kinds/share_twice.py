"""A double click shares a post twice.

In series, the second gets the first share. The healthy twin: a Redis lock.
"""

from web import listing, redis_lock, route

TABLES = {"posts": "author text, body text, share_of int references posts, shares int default 0"}


@route("POST /posts")
def create(db, author, body):
    return {
        "id": db.one("insert into posts (author, body) values (?, ?) returning id", author, body)
    }


@route("POST /posts/#/share")
def share(db, post, author):
    db.one("select id from posts where id = ?", post)
    with redis_lock(f"share:{author}:{post}"):
        if known := db("select id from posts where author = ? and share_of = ?", author, post):
            return {"id": known[0][0]}
        with db.tx():
            db("update posts set shares = shares + 1 where id = ?", post)
            return {
                "id": db.one(
                    "insert into posts (author, share_of) values (?, ?) returning id", author, post
                )
            }


listing("GET /timeline", "select id, author, body, share_of, shares from posts order by id")
