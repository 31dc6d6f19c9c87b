"""Compose stacks in the compiler: their files, and the declarations of their services."""
