"""The rule that a quantity meets only quantities of its kind, however its value has travelled.

The type checker sees the types that one line shows. A variable that `set` changes, a parameter, an
item and a field have none there. A run has only plain numbers, so this package follows them first.
"""
