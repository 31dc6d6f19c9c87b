"""Monitoring of a running system: statuses, conditions, exits, resources, metrics and logs."""
