"""The two revisions of a project, and the reading of the earlier one from git."""
