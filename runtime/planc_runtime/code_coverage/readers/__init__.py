"""Readers that convert each language's own coverage data with that language's own tool.

A reader is a module with two functions:

- `read(node, tree)` yields the project's files with their coverage, and raises `Unreadable`.
- `needed_files(node)` lists the paths of a container that `read` needs besides the data.
"""
