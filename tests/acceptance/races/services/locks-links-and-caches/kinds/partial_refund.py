"""Simultaneous refunds all reach the provider, even beyond the payment.

The healthy twin: they share an idempotency key, and count as one.
"""

import uuid

from web import BUGGY, Refuse, listing, provider, route

TABLES = {
    "payments": "amount int",
    "refunds": "payment_id int references payments, amount int, reference text unique",
}


@route("POST /payments")
def create(db, amount):
    return {"id": db.one("insert into payments (amount) values (?) returning id", amount)}


@route("POST /payments/#/refunds")
def refund(db, payment, amount):
    paid = db.one("select amount from payments where id = ?", payment)
    refunded, last = db.one(
        "select coalesce(sum(amount), 0), coalesce(max(id), 0) from refunds where payment_id = ?",
        payment,
    )
    if refunded + amount > paid:
        raise Refuse(422, "more than the payment")
    reference = (
        uuid.uuid4().hex if BUGGY else uuid.uuid5(uuid.NAMESPACE_OID, f"{payment} {last}").hex
    )
    provider("/refunds", {"payment": payment, "amount": amount}, key=None if BUGGY else reference)
    db(
        "insert into refunds (payment_id, amount, reference) values (?, ?, ?) on conflict "
        "do nothing",
        payment,
        amount,
        reference,
    )
    return {"reference": reference}


listing(
    "GET /payments/#/refunds",
    "select amount, reference from refunds where payment_id = ? order by id",
)
