"""The command line: argument parsing and terminal output.

Each command is a module in `verbs`, which is imported only when that command runs.
"""
