"""The process that the commands start, and whose forks are their sessions."""
