"""The injection of faults into a simulated cluster, at a given time or at an I/O step."""
