"""Simulated processes: their start, their exit, and their own modules and objects."""
