"""Tests for the inference of operation semantics from names and requests."""

from collections.abc import Callable

import pytest

from planc import model as m

CLIENTS = {
    "the one parameter of a read is the key": (
        """over http on port http {
          read(seat)         GET "/seats/{seat}" returns json.value
          write(seat, guest) PUT "/seats/{seat}" json { value: guest }
        }""",
        ["read(key)", "write(key, value)"],
    ),
    "a name that is often a key is a value beside a surer one": (
        """over http on port http {
          read(k)      GET "/{k}" returns json.value
          write(k, id) PUT "/{k}" json { value: id }
        }""",
        ["read(key)", "write(key, value)"],
    ),
    "in the order of the client": (
        """over http on port http {
          read(k)     GET "/{k}" returns json.value
          write(v, k) PUT "/{k}" json { value: v }
        }""",
        ["read(key)", "write(value, key)"],
    ),
    "Python shows no request: the read tells": (
        """over python "clients:Shelf" {
          get(isbn)
          put(title, isbn)
          cas(isbn, before, after)
        }""",
        ["read(key)", "write(value, key)", "cas(key, old, new)"],
    ),
    "different names for one key": (
        """over http on port http {
          get(plate)         GET "/cars/{plate}" returns text
          put(car, lot)      PUT "/cars/{car}" body "{lot}"
          delete(number)     DELETE "/cars/{number}"
        }""",
        ["read(key)", "write(key, value)", "delete(key)"],
    ),
    "a parameter in several paths is the key of custom operations": (
        """over http on port http {
          look(seat)         GET "/seats/{seat}" returns json.guest
          book(guest, seat)  POST "/seats/{seat}/book" json { guest: guest }
          cancel(seat)       POST "/seats/{seat}/cancel"
        }""",
        ["look(key)", "book(value, key)", "cancel(key)"],
    ),
    "next to the name of a Redis command": (
        """over redis on port http {
          read(user)           command ["GET", user] returns reply
          write(session, user) command ["SET", user, session]
        }""",
        ["read(key)", "write(value, key)"],
    ),
    "a number that is written is a number that never repeats": (
        """over http on port http {
          read(meter)      GET "/{meter}" returns json
          write(meter, n)  PUT "/{meter}" json n
        }""",
        ["read(key)", "write(key, number)"],
    ),
    "an owner that is written is a value": (
        """over http on port http {
          read(house)          GET "/{house}" returns text
          write(house, owner)  PUT "/{house}" body "{owner}"
        }""",
        ["read(key)", "write(key, value)"],
    ),
    "queues of one name and of many": (
        """over python "clients:Broker" {
          send(message)
          publish(subject, text)
          receive(subject)
        }""",
        ["enqueue(value)", "enqueue(key, value)", "dequeue(key)"],
    ),
    "locks": (
        """over python "clients:Locks" {
          lock(door, who, seconds)
          unlock(door, who)
          acquire(gate, seconds)
        }""",
        ["acquire(key, client, ttl)", "release(key, client)", "acquire(key, ttl)"],
    ),
    "two names that are often keys": (
        """over http on port http {
          rename(name, id) PUT "/people/{id}" json { name: name }
          order(id, topic) POST "/orders" json { id: id, topic: topic }
        }""",
        ["rename(value, key)", "order(key, value)"],
    ),
    "an address of two parts": (
        """over http on port http {
          read(tenant, seat)         GET "/{tenant}/{seat}" returns text
          write(tenant, seat, guest) PUT "/{tenant}/{seat}" body "{guest}"
        }""",
        ["read(key, part)", "write(key, part, value)"],
    ),
    "from one account to another": (
        """over http on port http {
          transfer(payer, payee, amount) POST "/t" json { from: payer, to: payee, sum: amount }
          balances() GET "/all" returns json
        }""",
        ["transfer(key, target, amount)", "read_all()"],
    ),
    "a number for a request is no amount": (
        """over http on port http {
          increment(k, request_id) POST "/{k}" header X-Id "{request_id}"
        }""",
        ["increment(key, other)"],
    ),
    "the plan's own word goes first": (
        """over http on port http {
          holder(id, key seat) as read GET "/{seat}?ask={id}" returns text
          book(value k, seat) as write PUT "/{seat}" body "{k}"
        }""",
        ["read(value, key)", "write(value, key)"],
    ),
}


@pytest.mark.parametrize("name", CLIENTS)
def test_inferred_semantics(name: str, plan: Callable[[str], m.Plan]) -> None:
    client, meant = CLIENTS[name]
    made = plan(
        f"""plan "x"
        use "store.plan"
        client c {client}
        workload w on store {{
          client c
        }}
        scenario "s" {{
          run w for 1s
          expect throughput >= 1/s
        }}
        """
    )
    [found] = [each for each in made.declarations if isinstance(each, m.Client)]
    assert [each.means for each in found.operations] == meant
