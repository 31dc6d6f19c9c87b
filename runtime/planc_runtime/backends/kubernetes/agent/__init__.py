"""The fault agents, which run in ephemeral containers of the target pods.

The runner sends their source over the exec connection, so they use only the standard library and
the modules that `faults.agent_session` lists. They count against the memory limit of their pod,
so they also avoid large modules, such as `pathlib`, `logging` and `concurrent.futures`.

The network agent gives each packet its verdict with the `Link` of the test network. Both ends of a
link drop its packets, but only the server's end delays them, because only it sees both real
addresses of a connection through a Service. Both ends take the declared port, or else the lower
one, for the server's.
"""
