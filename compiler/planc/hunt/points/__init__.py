"""The stage of `planc hunt` that injects a fault at each I/O step of an operation or a recovery.

base scenario -> subjects       subjects
subject -> exploration          scripts, then `planc_runtime.engine.points` in a run
failed trial -> failure         stage, which repeats it as a plan on a new cluster
explorations -> statement       coverage, then reports and sequence_diagram
"""
