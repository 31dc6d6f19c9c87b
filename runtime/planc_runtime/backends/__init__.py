"""The backends, which run the nodes of a scenario and apply its faults, and their catalog."""
