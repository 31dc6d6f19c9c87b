"""The `local` backend, which runs nodes as processes on this host and needs no privileges."""
