"""Exact near-linear algorithms for objects in which each value is written at most once."""
