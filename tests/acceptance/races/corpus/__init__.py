"""The stored trials of known bugs and of their healthy twins."""
