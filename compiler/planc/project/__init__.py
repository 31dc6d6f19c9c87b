"""Project layer of the command line, which loads the configuration, finds the plan files and
compiles them.
"""
