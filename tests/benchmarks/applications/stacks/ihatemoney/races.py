"""No index backs the check of a participant's name, and an edit expects its bill to remain."""

from functools import partial
from uuid import uuid4

import lxml.html
from racing import confirm
from visitor import Visitor


def two_participants_have_one_name(send):
    name = uuid4().hex
    add = partial(person.submit, budget, "//form[contains(@action, '/members/add')]", name=name)
    send(add, add)
    page = lxml.html.fromstring(person.get(budget.url).content)
    return page.xpath("//select[@name='payer']/option/text()").count(name) == 2


def an_edit_of_a_deleted_bill_gets_500(send):
    what, errors = uuid4().hex, []
    form, bill = "//form[.//*[@name='what']]", f"//tr[contains(., '{what}')]"
    bills = person.submit(person.get(budget.url), form, what=what, payer="Treasurer", amount="84")
    page = person.follow(bills, f"{bill}//a[contains(@href, '/edit/')]")

    def edit():
        try:
            person.submit(page, form, amount="85")
        except RuntimeError as error:
            errors.append(str(error))

    send(edit, partial(person.submit, bills, f"{bill}//form[contains(@action, '/delete/')]"))
    return any(": 500 " in each for each in errors)


with Visitor() as person:
    fields = {"name": uuid4().hex, "password": "purple-Walrus-52", "contact_email": "a@example.com"}
    budget = person.submit(person.get("/"), "//form[@id='creation-form']", **fields)
    person.submit(budget, "//form[contains(@action, '/members/add')]", name="Treasurer")
    confirm(two_participants_have_one_name)
    confirm(an_edit_of_a_deleted_bill_gets_500)
