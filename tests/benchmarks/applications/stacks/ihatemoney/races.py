"""The forms check a name or a bill first, and do not expect it to change before they write."""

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


def gets_500(send, *requests):
    errors = []

    def attempt(request):
        try:
            request()
        except RuntimeError as error:
            errors.append(str(error))

    send(*(partial(attempt, each) for each in requests))
    return any(": 500 " in each for each in errors)


def an_edit_of_a_deleted_bill_gets_500(send):
    what = uuid4().hex
    form, bill = "//form[.//*[@name='what']]", f"//tr[contains(., '{what}')]"
    bills = person.submit(person.get(budget.url), form, what=what, payer="Treasurer", amount="84")
    page = person.follow(bills, f"{bill}//a[contains(@href, '/edit/')]")
    delete = partial(person.submit, bills, f"{bill}//form[contains(@action, '/delete/')]")
    return gets_500(send, partial(person.submit, page, form, amount="85"), delete)


def a_second_budget_of_one_name_gets_500(send):
    named = fields | {"name": uuid4().hex}
    create = partial(person.submit, person.get("/"), "//form[@id='creation-form']", **named)
    return gets_500(send, create, create)


with Visitor() as person:
    fields = {"name": uuid4().hex, "password": "purple-Walrus-52", "contact_email": "a@example.com"}
    budget = person.submit(person.get("/"), "//form[@id='creation-form']", **fields)
    person.submit(budget, "//form[contains(@action, '/members/add')]", name="Treasurer")
    confirm(two_participants_have_one_name)
    confirm(an_edit_of_a_deleted_bill_gets_500)
    confirm(a_second_budget_of_one_name_gets_500)
