"""Verdicts on a store that divides its keys among groups of nodes."""
