"""The limits on the events, the CPU time and the memory of a simulation."""
