"""Typed records of everything that a run writes, with their readers and writers."""
