"""Fault injection, which applies a plan's faults to the cluster, verifies them and heals them.

`injector.py` executes actions, `fault_kind_dispatch.py` applies each kind of fault, and
`active_fault_registry.py` tracks the active faults so that every exit from a block can heal them.
"""
