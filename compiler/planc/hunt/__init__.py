"""Search for faults that violate a plan's invariants (`planc hunt`).

    scenarios   takes the faults out of the plans, and infers which faults they tolerate
    incidents   opens the hunt with each incident of the table
    points      tries a fault at each I/O step
    schedules   draws random fault schedules
    plans       writes a plan for each trial of those three stages
    trials      runs the plans, and reads their results
    findings    confirms, shrinks and saves the failures

`search` lists the stages, `stages` shares the threads among them, and `time_budget` limits them.
`overview` introduces a hunt, `summary` reports on it, and `corpus` lets the next one continue.
`planc run --shrink` enters at the last step, through `failed_run_shrinking`.
"""
