"""The project of the rewording test has scenarios that are meant to fail."""

collect_ignore = ["rewording"]
