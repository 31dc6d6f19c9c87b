"""Interception of the I/O steps of real processes. Only scenarios that watch steps import it."""
