"""The `kubernetes` backend, which runs in the runner pod and whose nodes are pods.

A pod's replacement has a new address, which clients look up whenever they connect. While a node has
no pod, its connections are refused, because the old address may be reused. Services are chosen when
the nodes are ready, because only a serving pod shows whether a `targetPort` is closed.
"""
