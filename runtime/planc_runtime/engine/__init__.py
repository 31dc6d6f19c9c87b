"""The scenario engine, which sets up, drives, heals, checks, stores and tears down a scenario.

Read `lifecycle.py` first: it has these phases in order. `wiring.py` constructs the components of a
run, and each component receives only the components that it uses. The import contract in
pyproject.toml lists the layers.
"""
