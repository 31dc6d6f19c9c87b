"""A PBFT store, which tolerates Byzantine faults in fewer than a third of its replicas.

`signing` defines the signed messages, `replica` the protocol, `server` the networking, `client` the
client, and `dishonest` the Byzantine behaviours. See Castro and Liskov, "Practical Byzantine Fault
Tolerance", 1999.
"""
