"""The execution of a trial: restore, send, disturb, release and read."""
