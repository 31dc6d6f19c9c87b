"""Logins with `auth`, and the sessions that they open."""
