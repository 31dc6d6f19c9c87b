"""Judgement of the evidence: the result of each expectation, and the verdict of the scenario."""
