"""The discovery of the databases of a running system, and access to all of their rows."""
