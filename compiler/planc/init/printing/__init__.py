"""The printers of the clients, the workloads and the checks that `planc init` has learned."""
