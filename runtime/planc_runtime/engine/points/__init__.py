"""The trials of `planc hunt` at failure points, which follow each other in one running cluster.

trial_loop          runs the plan's `repeat` once for each trace and each trial
point_probe         traces an operation or a start, and injects a fault at one of its steps
point_selection     traces -> points
trial_planning      points -> trials
quick_checks        ends a check as soon as it holds, also for schedules that share a cluster
"""
