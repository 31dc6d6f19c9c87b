"""Preparation of a node process: its program, arguments, environment, files and coverage."""
