"""Resolution, type checking and constant folding of expressions."""
