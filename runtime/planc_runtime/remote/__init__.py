"""The runner: a supervisor of pytest sessions in a pod or a container, for the `planc` command."""
