"""Mutation testing of plans: checks that scenarios fail when the system under test is broken.

`planted` enables the bugs that services declare, `controls` applies planc's built-in defects from
outside, and `source` mutates the nodes' Python code.
"""
