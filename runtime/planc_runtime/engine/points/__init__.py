"""The trials of `planc hunt` at failure points, which follow each other in one running cluster.

trial_loop          runs the plan's `repeat` once for each trace and each trial
point_probe         traces the operation or the recovery, and injects a fault at one of its steps
point_selection     traces -> points
trial_planning      points -> trials
"""
