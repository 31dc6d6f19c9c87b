"""Two invoices get the same max+1 number. The healthy twin: sequence with gaps."""

from web import BUGGY, listing, route

TABLES = {"invoices": "customer text, label text, number " + ("int" if BUGGY else "serial")}


@route("POST /invoices")
def create(db, customer):
    with db.tx():
        number = db.one(
            "select coalesce(max(number), 0) + 1 from invoices"
            if BUGGY
            else "select nextval('invoices_number_seq')"
        )
        db(
            "insert into invoices (customer, number, label) values (?, ?, ?)",
            str(customer),
            number,
            f"INV-{number:04}",
        )
    return {"number": number}


listing("GET /invoices", "select label, customer from invoices order by number")
