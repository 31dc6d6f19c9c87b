"""The engine that runs a scenario by starting its cluster, driving load and faults, and checking
the results.

Read `lifecycle.py` first: it has these phases in order. `wiring/` constructs the components of a
run, and each component receives only the components that it uses. The import contract in
pyproject.toml lists the layers.

`run.py` executes the runs of a scenario, and `attempts/` decides which those are.
`statements/` interprets the scenario's body, `loads/` runs its
workloads, `evidence/` sends the requests that checks need, and `judge/` and `recovery/` judge
the result. `state/` and `nodes/` hold the state of the run. Faults are injected by
`planc_runtime/faults`, which does not import the engine.
"""
