"""The record of a run: plain data that only grows, and that is all the judge may read."""
