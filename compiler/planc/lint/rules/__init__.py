"""Built-in lint rules. Every module in this package is registered as one rule.

The first paragraph of a module's docstring names the rule. The rest is its rationale in the manual.
"""
