"""Reuse of the results of `setup` commands across runs; see docs/internals/prepared-setups.md."""
