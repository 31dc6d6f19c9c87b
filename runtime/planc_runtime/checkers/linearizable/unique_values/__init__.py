"""Near-linear linearizability checks for objects in which each value is written at most once."""
