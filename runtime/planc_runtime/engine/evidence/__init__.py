"""Requests that planc adds to a run to gather evidence, such as final reads and queue drains."""
