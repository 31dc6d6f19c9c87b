"""Mutation testing with deliberately planted bugs (`planc mutate`), which verifies that each
scenario catches the bugs that it claims to catch.
"""
