"""Configuration that keeps pytest from collecting the plans of the cases, which are only read."""

collect_ignore = ["cases"]
