"""The choice and the order of the trials, and their division among stacks."""
