"""Analysis of statements, such as `run`, `let`, `expect` and `explore together`."""
