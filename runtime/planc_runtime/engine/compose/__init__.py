"""Compose stacks at run time, whose services become the containers of a scenario."""
