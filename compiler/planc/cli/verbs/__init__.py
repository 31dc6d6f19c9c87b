"""The commands, one module each. Each has a function `main(arguments)` that returns a status."""
