"""The code of the systems under test, as `planc gaps` and `planc run --changed-since` see it.

the project's files -> what kind each is -> what each scenario can reach of them -> what it did run

All of it is read as text; nothing is imported.
"""
