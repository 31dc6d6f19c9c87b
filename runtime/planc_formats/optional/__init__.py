"""Readers of the formats that only optional parts need: Compose and protobuf."""
