"""A model registry: workers serve replicas, and a coordinator tracks their placement."""
