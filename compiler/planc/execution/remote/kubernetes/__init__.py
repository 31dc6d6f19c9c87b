"""Execution of pytest sessions in a runner pod, and the commands that prepare and clean up."""
