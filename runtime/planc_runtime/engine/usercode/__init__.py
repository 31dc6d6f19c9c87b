"""Execution of the user's Python: clients, steps, models and probe functions.

On `sim` it runs in planc's own process. On real backends it runs in Python processes inside the
test network, where it can reach only the nodes. It may block, crash or be killed there, which costs
at most one scenario.
"""
