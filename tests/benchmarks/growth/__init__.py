"""Benchmark of how planc's CPU time and memory grow with its input."""
