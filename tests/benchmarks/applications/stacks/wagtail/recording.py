"""Log in, and publish, rename and delete a page."""

import os

from visitor import Visitor

with Visitor() as person:
    page = person.get("/admin/login/")
    person.submit(page, "//form", username="admin", password=os.environ["APP_PASSWORD"])

    form, publish = "//form[@id='page-edit-form']", {"action-publish": "action-publish"}
    page = person.get("/admin/pages/add/home/homepage/3/")
    page = person.submit(page, form, title="Opening hours", slug="hours", **publish)
    assert "Opening hours" in person.get("/hours/").text

    row = "//tr[contains(., '{}')]//a[contains(@href, '/{}/')]".format
    page = person.follow(page, row("Opening hours", "edit"))
    page = person.submit(page, form, title="Visiting hours", **publish)
    assert "Visiting hours" in person.get("/hours/").text

    page = person.follow(page, row("Visiting hours", "delete"))
    page = person.submit(page, "//form[contains(@action, '/delete/')]")
    assert "Visiting hours" not in person.get("/admin/pages/3/").text
