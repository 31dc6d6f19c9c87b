"""Probes that query a node on demand: readiness, status and commands."""
