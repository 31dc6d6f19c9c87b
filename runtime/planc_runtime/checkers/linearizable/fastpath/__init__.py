"""Single-pass fast paths that prove objects linearizable without creating Call objects."""
