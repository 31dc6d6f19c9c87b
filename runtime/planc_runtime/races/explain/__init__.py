"""The texts for what the judge has concluded."""
