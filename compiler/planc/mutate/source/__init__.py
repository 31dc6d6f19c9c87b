"""Mutation testing of a service's Python source (`planc mutate --source`).

A healthy run with coverage finds the lines that the nodes execute. Each mutant changes one of those
lines in a copy of the project, and the plans that executed the line run against it. A mutant that
no scenario kills shows a gap in the plans.
"""
