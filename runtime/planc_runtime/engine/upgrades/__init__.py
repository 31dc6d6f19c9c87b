"""Replacement of running nodes with other versions."""
