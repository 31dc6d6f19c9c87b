"""The start of a plan, and its library, that the examples of the lint rules continue."""

LIBRARY = """\
library "kv"

service kv {
  command "kv-server --data {node.data} --listen {node.ip}:{port.http}"
  ports   http 8000
  param   election_timeout = 1s
  ready   GET "/health" on http within 5s
  status  GET "/status" on http returns json
  role    leader when status.role == "leader"
  plant   stale_read "serves reads without confirming leadership"
}

client kv_client over http on port http {
  read(k)          GET "/kv/{k}" returns json.value
  write(k, v)      PUT "/kv/{k}" json { value: v }
  cas(k, old, new) POST "/cas/{k}" json { old: old, new: new } fails when code == 409
  unknown on timeout, connection lost, 5xx
  timeout 2s
}
"""

HEAD = """\
plan "An example"

use "kv.plan"

cluster store {
  nodes 5 of kv
}

workload registers on store {
  client  kv_client
  clients 8
  rate    100/s
  mix     read 60%, write 30%, cas 10%
  keys    20 uniform
}
"""
