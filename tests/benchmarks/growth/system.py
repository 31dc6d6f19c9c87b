"""The declarations that the generated plans share."""

from random import Random


def system(rng: Random, *, nodes: int = 1, orders: int = 0, log_lines: int = 0) -> str:
    return f"""
service store {{
  python "store:main"
  ports  http 8000
  param  seed = {rng.randrange(1000)}
  param  orders = {orders}
  param  log_lines = {log_lines}
}}

cluster stores {{
  nodes {nodes} of store
}}

client kv {{
  read(k)     GET "/values/{{k}}" returns json.value
  write(k, v) PUT "/values/{{k}}" json {{ value: v }}
}}

client shop {{
  orders() GET "/orders" returns json
  note(v)  POST "/notes" json {{ text: v }}
  notes()  GET "/notes" returns json.text
  update(k, v) flow {{
    for round in 1..2 {{
      call note("{{v}}/{{round}}")
    }}
    within 5s {{
      let listed = call orders()
      expect all(order.price >= 0 for order in listed)
    }}
  }}
}}

workload traffic on stores {{
  client  kv
  clients 4
  rate    100/s
  mix     read 50%, write 50%
  keys    20 uniform
}}
"""


def scenario(title: str, body: str) -> str:
    lines = "".join(f"  {line}\n" for line in body.strip().splitlines())
    return f'\nscenario "{title}" {{\n{lines}}}\n'
