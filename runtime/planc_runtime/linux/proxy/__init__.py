"""The `redirect` network mode, which injects link faults in a TCP proxy and needs no privileges.

    node ── node supervisor ── Redirector       intercepts connect() and rewrites its address
                                 │ RouteResolver    maps (source, target, port) to a proxy port
    ProxyServer, one process per world
      Listener ── Relay ── ByteStream ── Link   one listener per pair and port
    test process ── RedirectNetwork             injects and probes faults, proxies its own clients

Each node has its own address in 127.0.0.0/8 and listens on its usual ports. The destination of a
connection is rewritten in the program's memory while it waits in the kernel, so static binaries and
Go programs work unchanged. Unlike in the test network, TCP faults act on streams instead of
packets, and datagrams can only be partitioned.
"""
