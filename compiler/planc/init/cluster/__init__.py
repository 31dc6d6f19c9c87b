"""The first plan for a replicated system, which `planc init --nodes` writes."""
