"""Parts of the test network benchmark: peers, traffic and timing."""
