"""Readers of the CSV and JSON files of `cases from`, which yield only data."""
