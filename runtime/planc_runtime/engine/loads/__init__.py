"""Execution of workloads, in this process or in several."""
