"""The `docker` backend, which runs every node in a container."""
