"""Start-up of a scenario: the backend, mocks, node placement, launch settings and links."""
