"""What the checks of a plan run and read outside the plan: Python, scripts and data files.

    references (what a plan names) -> reader (what that reaches) -> comparison

Everything is parsed and nothing is run, so a file counts only if the code spells out its name, a
pattern for it, or its folder.
"""
