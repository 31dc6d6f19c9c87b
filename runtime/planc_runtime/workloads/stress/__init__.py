"""The load of a stress run: the declared requests, at other times and on other keys."""
