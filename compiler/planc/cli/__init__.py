"""The `planc` command-line interface, which parses arguments, runs the subcommands and prints their
results.

Each command is a module in `verbs`, which is imported only when that command runs.
"""
