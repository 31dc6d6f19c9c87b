"""Detection of overload in planc itself and of CPU contention among the nodes."""
