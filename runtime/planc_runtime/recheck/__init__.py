"""`planc recheck`, which judges a stored scenario or history again."""
