"""Tree builder: one method per grammar rule, which creates the syntax node for that rule."""
