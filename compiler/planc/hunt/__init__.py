"""Search for faults that violate a plan's invariants (`planc hunt`).

    plans -> base scenarios     base_scenario_loader, with statement_filter, case_expansion,
                                invariant_collector, cluster_variants and fault_model
    base scenario -> trial      opening_stage, with episode_queue and opening; schedule_stage, with
                                schedule_order, trial_generator and fault_schedule_strategies
    base scenario -> failure    points, which tries a fault at each I/O step
    trial -> trial result       plan_printer, then trial_executor or dask_executor
    failure -> finding          failure_triage, with failure_grouping and failure_signature, saves
                                it in finding_ledger; then each stage's *_confirmation

`search` lists the stages, `stages` shares the workers among them, and `trial_runner` keeps their
runs within a `time_budget`. `overview` introduces a hunt, `summary` reports on it, and `corpus`
lets the next one continue.
`planc run --shrink` enters at the last step (failed_run_shrinking, run_to_trial_converter).

Base scenarios and schedules consist of syntax nodes. Only `plan_printer` turns them into text.
"""
