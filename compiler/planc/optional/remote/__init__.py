"""The command's side of a runner, which runs pytest sessions in a pod or on a container engine."""
