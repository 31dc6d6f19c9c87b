"""Inspection and control of Linux processes, using only the standard library."""
