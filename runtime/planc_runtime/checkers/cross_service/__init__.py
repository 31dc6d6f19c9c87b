"""Checkers of invariants across services. They compare operations with rows, and rows with rows."""
