"""Compiler and command-line tool for `.plan` files."""
