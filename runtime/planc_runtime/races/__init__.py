"""The statement `explore together`; see docs/internals/races.md."""
