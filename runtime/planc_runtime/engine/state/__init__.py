"""The mutable state of a running scenario: events, operations, phases and observations."""
