"""Readers of the file formats that the compiler and the runtime share, such as JSON Schema."""
