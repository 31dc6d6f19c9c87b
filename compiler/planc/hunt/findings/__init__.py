"""The way from a failed trial to a saved finding: triage, confirmation and shrinking."""
