"""Access to the Kubernetes API, shared by the command line and the `kubernetes` backend.

Objects are plain JSON. Only `client`, `credentials` and `exec_stream` need the extra `kubernetes`.
"""
