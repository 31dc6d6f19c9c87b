"""The `kubernetes` backend, which runs in the runner pod and whose nodes are pods."""
