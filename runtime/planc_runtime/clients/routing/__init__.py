"""The way of a request to a node: the choice of the node, timeouts, failover and failback."""
