"""Matching and comparison of declarations, such as services, clients, workloads and mocks."""
