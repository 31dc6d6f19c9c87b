"""Access to a container engine, shared by the command line and the `docker` backend.

It works on every operating system. Only `sdk_client` and `ssh_transport` need the SDK at import.
"""
