"""`planc mutate`: runs each scenario against the planted bugs that it claims to catch."""
