"""The guard that keeps a scenario's programs from changing what a neighbour could see."""
