"""The search for the places in which the databases of a system keep a write."""
