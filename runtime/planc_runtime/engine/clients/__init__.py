"""Clients of the system under test: their construction and the recording of their calls."""
