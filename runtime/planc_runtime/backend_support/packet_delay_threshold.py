"""Constant for the minimum added latency at which a packet counts as delayed by a fault.

It has its own module so that the switch process can import it without slowing its start.
"""

DELAY_THRESHOLD = 0.001
"""A rate limit that adds fewer seconds than this is indistinguishable from normal latency."""
