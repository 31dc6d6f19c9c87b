"""Search for faults that violate a plan's invariants (`planc hunt`).

    plans -> base scenarios     base_scenario_loader, with statement_filter, case_expansion,
                                invariant_collector, cluster_variants and fault_model
    base scenario -> trial      opening_stage, with opening; then schedule_order, with
                                trial_generator, parameter_variation and fault_schedule_strategies
    base scenario -> failure    points, which tries a fault at each I/O step
    trial -> trial result       plan_printer, then trial_executor or dask_executor
    failure -> finding          failure_triage, with failure_causes; then failure_confirmation,
                                with shrinker and finding_store

`search` runs this loop within a `time_budget`. `overview` introduces it, `summary` reports on it,
and `corpus` accumulates state coverage across hunts.
`planc run --shrink` enters at the last step (failed_run_shrinking, run_to_trial_converter).

Base scenarios and schedules consist of syntax nodes. Only `plan_printer` turns them into text.
"""
