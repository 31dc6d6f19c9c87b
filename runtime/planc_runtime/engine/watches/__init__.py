"""Checks that have to watch the running system. Each records what it has seen as a claim."""
