"""TCP connections and their pool, and the client of line-based protocols."""
