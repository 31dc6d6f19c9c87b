"""The test network, which gives every node its own network namespace and injects link faults."""
