"""Every type of value in every position of the grammar that takes a value.

`positions.py` reads the positions from the grammar, `samples.toml` has a valid line for each, and
`cells.py` replaces the value in such a line. A new position needs a line in `samples.toml`, and a
new type needs a row in `cells.TYPES`. A new kind of block is a new group of `samples.toml`.
"""
