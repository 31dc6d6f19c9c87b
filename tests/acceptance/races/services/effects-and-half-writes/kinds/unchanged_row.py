"""A like saves its book again, as an ORM does, and so reverts a new price.

The healthy twin: the like only reads the book.
"""

from web import BUGGY, listing, route

TABLES = {"books": "price int", "likes": "book int references books"}


@route("POST /books")
def create(db):
    return {"id": db.one("insert into books (price) values (10) returning id")}


@route("POST /books/#/likes")
def like(db, book):
    price = db.one("select price from books where id = ?", book)
    db("insert into likes (book) values (?)", book)
    if BUGGY:
        db("update books set price = ? where id = ?", price, book)


@route("PATCH /books/#")
def reprice(db, book, price):
    db("update books set price = ? where id = ?", price, book)


listing("GET /books", "select price, (select count(*) from likes) from books order by id")
