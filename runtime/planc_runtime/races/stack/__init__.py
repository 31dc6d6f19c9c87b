"""Access to the running system: its requests, tables, mocks and nodes."""
