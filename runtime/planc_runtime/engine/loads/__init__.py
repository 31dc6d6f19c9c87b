"""Execution of a scenario's workloads against the cluster, in one process or in several."""
