"""Generator of the first plan for an existing Compose stack, which `planc init` writes."""
