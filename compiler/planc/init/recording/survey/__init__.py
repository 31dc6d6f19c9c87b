"""The entry points of a stack and their requests, from its files and its open ports."""
