"""The statement `explore together`; see docs/internals/overlaps.md."""
