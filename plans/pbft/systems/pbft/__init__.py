"""Practical Byzantine fault tolerance: a store that less than a third of its replicas may betray.

Castro and Liskov, "Practical Byzantine Fault Tolerance", 1999. `signing` is what replicas and
clients say, `replica` the protocol, `server` its network, `client` who asks, `dishonest` what a
replica does instead when it is asked to misbehave.
"""
