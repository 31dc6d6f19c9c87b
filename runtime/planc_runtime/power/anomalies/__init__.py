"""Generators of realistic anomalies, grouped by the kind of object."""
