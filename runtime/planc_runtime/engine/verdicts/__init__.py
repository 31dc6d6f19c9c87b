"""Evaluation of expectations, and the verdict of the scenario as a whole."""
