"""Loopback addresses and ports for the network modes that have no namespaces."""
