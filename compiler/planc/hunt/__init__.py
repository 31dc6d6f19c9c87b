"""Randomized search for fault schedules that violate a plan's invariants (`planc hunt`).

    plans -> base scenarios     scenario_loader, with statement_filter, case_expansion, invariants,
                                cluster_variants and fault_model
    base scenario -> trial      trial_generator, with parameter_variation and strategies
    trial -> trial result       plan_printer, then executor or dask_executor
    failure -> finding          confirmation, with shrinker and findings

`search` runs this loop, `summary` reports on it, and `corpus` accumulates state coverage across
hunts. `planc run --shrink` enters at the last step (shrink_run, recorded_trial).

Base scenarios and schedules consist of syntax nodes. Only `plan_printer` turns them into text.
"""
