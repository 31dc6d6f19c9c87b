"""Interfaces and value types that the layers of the runtime and its plug-ins share."""
