"""The learning of repeatable writes, and of their checks, from a recording."""
