"""Access to the Kubernetes API, shared by the command line and the `kubernetes` backend.

Objects are plain JSON. Only `client`, `credentials` and `exec_stream` need the extra `kubernetes`.

On Kubernetes, the command takes a Lease and creates the service account, its Role and the pod, all
owned by the Lease. When the stream closes or falls silent, the pod undoes the journal and deletes
the Lease, and the garbage collector removes the rest. The API client retries throttling, but never
repeats a write with an unknown outcome. `tests/runtime/kubernetes_api` scripts each property of
the API on which it relies.
"""
