"""The engine that runs a scenario by starting its cluster, driving load and faults, and checking
the results.

Read `lifecycle.py` first: it has these phases in order. `wiring/` constructs the components of a
run, and each component receives only the components that it uses. The import contract in
pyproject.toml lists the layers.

`run.py` executes the runs of a scenario, and `attempts/` decides which those are.
`statements/` interprets the scenario's body, and `loads/` runs its workloads. What they do and
claim goes into the `record/`. The `judge/` derives the results from that, and `evidence/` sends the
requests that it needs. `watches/` and `recovery/` have the checks that look at the running system.
`summary/` builds the summary, to which `explain/` adds the accounts of failures.
`state/` and `nodes/` hold the changing state of the run. Faults are injected by
`planc_runtime/faults`, which does not import the engine.
"""
