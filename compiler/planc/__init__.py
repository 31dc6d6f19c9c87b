"""Compiler and command-line tool for `.plan` files."""

from planc import aliases

aliases.install()
