"""The routes of `planc init` to a plan for a user's own system."""
