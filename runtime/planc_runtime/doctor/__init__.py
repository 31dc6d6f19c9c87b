"""The report of `planc doctor`, which says which backends work on this host."""
