"""Comparison of scenarios: their settings, their tags and their tables of cases."""
