"""Workloads that run a team's own test command, which is called a suite."""
