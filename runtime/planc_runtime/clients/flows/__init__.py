"""Flows, the operations that call other operations of their client."""
