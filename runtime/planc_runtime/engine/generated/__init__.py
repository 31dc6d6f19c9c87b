"""`for X in N values like SCHEMA`: values are made, tried, and the simplest that fails is found.

hypothesis makes and simplifies them (`source.py`, from what `described.py` reads out of a schema)
in a process of its own: it wants to call what it tests, and a scenario's body cannot be called. It
also seeds the interpreter's chance, and takes ideas from the modules that are loaded; in a process
that loads nothing else the same seed gives the same values. `trials.py` is the scenario's side,
`loads.py` that of a workload.
"""
