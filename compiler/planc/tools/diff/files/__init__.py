"""Comparison of the files beside the plans: planc.yaml, programs, scripts and their settings."""
