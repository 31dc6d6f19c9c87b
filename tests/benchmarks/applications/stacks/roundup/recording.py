"""Log in, report an issue and resolve it. The forms are multipart, and a token is valid once."""

import os

from visitor import Visitor

with Visitor() as person:
    login = {"__login_name": "admin", "__login_password": os.environ["APP_PASSWORD"]}
    page = person.submit(person.get("/"), "//form[.//*[@name='__login_name']]", **login)

    form = "//form[@name='itemSynopsis']"
    page = person.follow(page, "//a[contains(@href, 'issue?@template=item')]")
    note = {"@note": "It happens with thick paper"}
    page = person.submit(page, form, title="The printer jams", priority="bug", **note)

    page = person.follow(person.get("/issue"), "//a[contains(., 'The printer jams')]")
    page = person.submit(page, form, title="The scanner jams", status="resolved")
    assert "The scanner jams" in person.get("/issue").text
