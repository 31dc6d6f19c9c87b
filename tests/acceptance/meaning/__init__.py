"""The compiler and the runtime compared with docs/reference/meaning.md."""
