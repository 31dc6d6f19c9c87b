"""The form looks for a participant of that name, and no index backs the check."""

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


with Visitor() as person:
    fields = {"name": uuid4().hex, "password": "purple-Walrus-52", "contact_email": "a@example.com"}
    budget = person.submit(person.get("/"), "//form[@id='creation-form']", **fields)
    confirm(two_participants_have_one_name)
