"""Comparison of statements and their blocks, such as faults, calls and expectations."""
