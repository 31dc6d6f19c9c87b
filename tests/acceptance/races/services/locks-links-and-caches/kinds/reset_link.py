"""A link for one password reset works twice. The healthy twin: a conditional UPDATE."""

import hashlib
import uuid

from web import BUGGY, Refuse, listing, route

TABLES = {
    "members": "email text, password_hash text",
    "reset_links": "member_id int references members, code text, used_at timestamptz",
}


def digest(password):
    salt = uuid.uuid4().hex
    return salt + ":" + hashlib.sha256(f"{salt}{password}".encode()).hexdigest()


@route("POST /members")
def create(db, email):
    return {
        "id": db.one(
            "insert into members (email, password_hash) values (?, ?) returning id",
            email,
            digest("first"),
        )
    }


@route("POST /members/#/reset-links")
def issue(db, member):
    return {
        "code": db.one(
            "insert into reset_links (member_id, code) values (?, ?) returning code",
            member,
            "r" + uuid.uuid4().hex,
        )
    }


@route("POST /reset")
def reset(db, code, password):
    with db.tx():
        link, member, used = db.one(
            "select id, member_id, used_at from reset_links where code = ?", code
        )
        if used or not db(
            "update reset_links set used_at = now() where id = ?"
            + ("" if BUGGY else " and used_at is null")
            + " returning id",
            link,
        ):
            raise Refuse(400, "the link has been used")
        db("update members set password_hash = ? where id = ?", digest(password), member)


listing("GET /members/#", "select id, email from members where id = ?")
