"""The plans that a hunt writes for its trials and findings."""
