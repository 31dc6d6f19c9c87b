"""The client of Redis and Redis Cluster."""
