"""The gathering of what the judge needs. It decides nothing."""
