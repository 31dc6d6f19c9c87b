"""The backends that run real processes, containers and pods, or test running servers."""
