"""Fault injection, which applies a plan's faults to the cluster, verifies them and heals them.

`injector.py` executes actions, `apply.py` applies each kind of fault to the world, and `active.py`
tracks the active faults so that every exit from a block can heal them.
"""
