"""Generation and shrinking of test inputs from JSON schemas, for property-based testing.

Hypothesis runs in a separate process. It needs to call the code under test, and a scenario body
cannot be called that way. It also seeds the global random generator and draws constants from the
loaded modules, so a seed is reproducible only in a process that loads nothing else.
"""
