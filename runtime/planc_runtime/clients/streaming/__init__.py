"""Subscribers, and the clients of WebSocket and server-sent events."""
