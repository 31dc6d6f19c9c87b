"""The stage of `planc hunt` with a fault at each I/O step of an operation, a load or a start.

base scenario -> subjects       subjects
subject -> exploration          scenario_parts, cases and scripts, then `engine.points` in a run
trials -> tasks                 task_queue, by the ranks of the trials and by earlier_hunts
task -> outcomes                stage and outcomes
failed trial -> failure         failures, and reproduction on new clusters
explorations -> statement       coverage, then reports and sequence_diagram
"""
