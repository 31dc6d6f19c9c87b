"""The built-in functions and methods of the language."""
