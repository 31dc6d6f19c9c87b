"""Allocation of loopback addresses and ports for nodes that run without network namespaces."""
