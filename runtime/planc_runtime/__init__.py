"""Runtime for generated test modules: it starts clusters, injects faults and checks histories."""
