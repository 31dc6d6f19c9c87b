"""The engine that runs a scenario by starting its cluster, driving load and faults, and checking
the results.

Read `lifecycle.py` first: it has these phases in order. `wiring/` constructs the components of a
run, and each component receives only the components that it uses. The import contract in
pyproject.toml lists the layers.
"""
