"""A replicated key-value store that implements Raft, as a system under test.

It is small, but has the features in which real implementations have bugs: elections with pre-vote,
replication, a synced log, snapshots, membership changes, reads that confirm leadership, and
idempotent retries. Bugs can be planted by name (`planted.py`). Each is a plausible one-line error.

    messages   the requests and responses between nodes
    log        the in-memory log and its snapshot
    storage    the on-disk log; unsynced data may be lost
    state      roles, timing, membership and follower progress
    core       the Raft protocol, without I/O
    machine    the key-value state machine and its client sessions
    http       an HTTP/1.1 server and keep-alive client over asyncio
    server     one node, which connects the core to the clock, peers and disk
    api        the client API

References: Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm" (2014), and
Ongaro's thesis "Consensus: Bridging Theory and Practice" (2014). Comments cite their sections.
"""
