"""A coupon for 5 customers, once each, can be used 6 times. The healthy twin: BEGIN IMMEDIATE."""

from web import BUGGY, Refuse, listing, route

TABLES = {
    "coupons": "most int",
    "redemptions": "coupon_id int references coupons, customer text, unique (coupon_id, customer)",
}


@route("POST /coupons")
def create(db, most):
    return {"id": db.one("insert into coupons (most) values (?) returning id", most)}


@route("POST /coupons/#/redeem")
def redeem(db, coupon, customer):
    with db.tx(when=not BUGGY):
        if db.one("select count(*) from redemptions where coupon_id = ?", coupon) >= db.one(
            "select most from coupons where id = ?", coupon
        ):
            raise Refuse(409, "used up")
        if not db(
            "insert into redemptions (coupon_id, customer) values (?, ?) on conflict do "
            "nothing returning id",
            coupon,
            str(customer),
        ):
            raise Refuse(409, "once for each customer")


listing("GET /coupons/#", "select count(*) from redemptions where coupon_id = ?")
