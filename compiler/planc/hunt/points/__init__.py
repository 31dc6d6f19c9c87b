"""The stage of `planc hunt` with a fault at each I/O step of an operation, a load or a start.

base scenario -> subjects       subjects
subject -> exploration          scenario_parts, cases and scripts, then `engine.points` in a run
failed trial -> failure         stage, and reproduction on new clusters
explorations -> statement       coverage, then reports and sequence_diagram
"""
