"""Start a shared budget, and add, correct and delete a bill."""

from visitor import Visitor

with Visitor() as person:
    page = person.submit(
        person.get("/"),
        "//form[@id='creation-form']",
        name="Holiday",
        password="purple-Walrus-52",
        contact_email="holiday@example.com",
    )
    page = person.submit(page, "//form[contains(@action, '/members/add')]", name="Treasurer")

    form, bill = "//form[.//*[@name='what']]", "//tr[contains(., '{}')]".format
    page = person.submit(page, form, what="Train tickets", payer="Treasurer", amount="84")
    page = person.follow(page, bill("Train tickets") + "//a[contains(@href, '/edit/')]")
    page = person.submit(page, form, what="Ferry tickets")
    page = person.submit(page, bill("Ferry tickets") + "//form[contains(@action, '/delete/')]")
    assert "Ferry tickets" not in page.text
