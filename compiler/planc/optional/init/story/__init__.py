"""The plan that tells a recording as a story: its requests in their order, each by its user."""
