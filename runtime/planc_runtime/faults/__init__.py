"""Fault injection: from a statement of the plan to a fault that is applied, verified and healed.

`injector.py` executes actions, `apply.py` applies each kind of fault to the world, and `active.py`
tracks the active faults so that every exit from a block can heal them.
"""
