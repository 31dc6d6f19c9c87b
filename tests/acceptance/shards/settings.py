"""The variants of the sharded store and of its client, which `|` combines."""

REPLICATED = {"shards": 2, "nodes": 4}
LOCAL_READ = {"local_read": 'local_read(k) GET "/local/{k}" returns json.value'}
DECLARED = {"owners": 'owners(k) GET "/owners/{k}" returns json.value'}
ROLES = {"roles": 'status GET "/role/" on http\nrole leader when status.value == "leader"'}
FAILS_OVER = {"fails_over": "true"}
ANYWHERE, FORWARDS = {"others": "serve"}, {"others": "forward"}
IN_MEMORY = {"durable": "false"}
MANY_KEYS = {"keys": 100_000}
BEHIND_ROUTERS = {
    "target": "front",
    "routers": """service router {
  python "sharded_store:route"
  ports  http 8000
  env    STORE = n1.ip
}
cluster front {
  nodes 2 of router as r
  depends on store
}""",
}
