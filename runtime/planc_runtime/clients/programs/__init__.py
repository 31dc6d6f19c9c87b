"""Clients that are other programs: a command for each operation, or a long-lived process."""
