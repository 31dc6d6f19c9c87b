"""The supervisor in the runner pod, which runs pytest sessions for the `planc` command."""
