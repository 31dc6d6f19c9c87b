"""The `external` backend, which runs scenarios against servers that are already running."""
