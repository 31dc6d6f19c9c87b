"""How often the row of an operation must appear, where a plan does not spell it out."""

NEVER = "never"
"""The multiplicity of `no acknowledged OPERATION appears`, which checks deletions."""
