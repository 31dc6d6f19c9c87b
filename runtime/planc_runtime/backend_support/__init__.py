"""Platform-independent helpers for implementing a backend: process launch, node files and fault
reporting.
"""
