"""Healthy: each read of an article raises its view counter, and shows it."""

from web import route

TABLES = {
    "articles": "title text, views int default 0",
    "comments": "article_id int references articles, body text",
}


@route("POST /articles")
def create(db, title):
    return {"id": db.one("insert into articles (title) values (?) returning id", title)}


@route("PUT /articles/#")
def edit(db, article, title):
    db.one("update articles set title = ? where id = ? returning id", title, article)


@route("POST /articles/#/comments")
def comment(db, article, body):
    db("insert into comments (article_id, body) values (?, ?)", article, body)


@route("GET /articles/#")
def show(db, article):
    title, views = db.one(
        "update articles set views = views + 1 where id = ? returning title, views", article
    )
    return {
        "title": title,
        "views": views,
        "comments": db.records(
            "select body from comments where article_id = ? order by id", article
        ),
    }
