"""One message exchange, implemented for several simulators: a leader, four followers and a client.

The leader sends each follower a heartbeat every 50 ms, and the follower responds. The client sends
an operation every 10 ms. The leader forwards it to all followers, and responds when two have.
"""

HEARTBEAT = 0.05
"""Seconds between heartbeats: 20 a second to each follower."""
OPERATION = 0.01
"""Seconds between operations: 100 a second."""
FOLLOWERS = 4
QUORUM = 2
LATENCY = (0.000_2, 0.001)
"""Minimum and maximum latency of a message, in seconds."""
