"""Execution of the steps that send requests or run programs."""
