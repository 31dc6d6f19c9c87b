"""The trials of `planc hunt` at failure points, which follow each other in one running cluster.

trial_strategy      tells the engine what any trial of a hunt needs
trial_loop          runs the plan's `repeat` once for each trace and each trial
load_tracer         traces the plan's whole load instead; explorer is the base of both
point_probe         traces an operation or a start, and executes the `TrialStep`s of a trial
point_selection     traces -> points
load_selection      traces of the whole load -> points
trial_planning      points -> trials, breadth first
quick_checks        ends a check as soon as it holds, also for schedules that share a cluster

Trials of one operation or recovery share a cluster. Tolerated and unclaimed faults never share one,
because a late failure could then be either a finding or an advisory. Each trial of the start-up or
of the whole load has a cluster of its own.
"""
