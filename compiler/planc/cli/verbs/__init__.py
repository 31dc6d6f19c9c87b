"""The subcommands of `planc`, one module each.

Each has a function `main(arguments)` that returns an exit status.
"""
