"""Table of the faults and other capabilities that the simulator backend supports."""

from planc.vocabulary.backends.capability_types import (
    WITHOUT_PODS,
    Backend,
    Mode,
    approximate,
    exact,
    impossible,
)

_PACKET_LOSS = "datagrams are dropped; a lost TCP segment is delayed by its retransmission"

SIM = Backend(
    "sim",
    "the deterministic simulator: virtual time, one process",
    (
        Mode(
            "sim",
            "simulated hosts",
            "nothing",
            {
                "crash": exact("tasks, timers and sockets are discarded between two callbacks"),
                "stop": exact("the SIGTERM handler is called, or main is cancelled"),
                "restart": exact("new modules and memory on the same disk"),
                "pause": exact("no callback runs, but the simulated kernel keeps receiving data"),
                "signal": exact(
                    "the node's handler is called, or the signal's default action is taken"
                ),
                "crash_child": approximate(
                    "a simulated node has no child, so the fault misses its target"
                ),
                "probe": approximate(
                    "descriptors and tasks are counted; memory cannot be attributed to a node"
                ),
                **WITHOUT_PODS,
                "partition": exact(
                    "datagrams are dropped, and TCP segments wait for their retransmission"
                ),
                "slow": exact("packets are delayed in virtual time"),
                "drop": exact(_PACKET_LOSS),
                "duplicate": exact("datagrams arrive twice; TCP discards duplicates"),
                "reorder": exact("datagrams overtake each other; TCP restores the order"),
                "corrupt": exact(
                    "one bit of a datagram is flipped; TCP discards and retransmits the segment"
                ),
                "limit": exact("packets are queued on the link"),
                "refuse": exact("a SYN gets an RST"),
                "cut": exact("both ends receive an RST"),
                "cut_silently": exact(
                    "segments are lost, and then the target's end is discarded",
                    "TCP keepalive is not simulated",
                ),
                "cut_mid_reply": exact("a part of the reply is delivered, and then FIN"),
                "hang_up": exact("the client gives up as it does after a timeout"),
                "on_port": exact("the fault applies to TCP and UDP packets to and from the port"),
                "at_step": exact("the call waits for the fault, even in the middle of a callback"),
                "skew": exact("the wall clock of the host"),
                "jump": exact("the wall clock of the host"),
                "drift": exact("the wall clock, the monotonic clock and timers"),
                "fill_disk": exact("ENOSPC", "only the files that Python code writes are affected"),
                "slow_disk": exact("fsync takes virtual time"),
                "fail_fsync": exact(
                    "every sync fails with EIO, and the dirty pages are dropped, as on Linux"
                ),
                "lose_unsynced": exact(
                    "content and directory entries that no sync made durable are lost",
                    "the scenario cannot run if C code writes or syncs files directly",
                ),
                "flip_bits": exact(
                    "bits of the files are flipped at positions derived from the seed"
                ),
                "limit_memory": impossible("all nodes share one interpreter"),
                "throttle_cpu": approximate("each callback is assumed to take 50 us at full speed"),
                "exhaust_files": exact("the next open, socket or accept call fails with EMFILE"),
                "fail_names": exact("getaddrinfo fails"),
                "move_name": exact("getaddrinfo gives the new address"),
                "ipv6": impossible("simulated hosts have IPv4 addresses only"),
                "file_view": impossible("the simulator copies each file that a node changes"),
                "multicast": impossible("a simulated datagram has a single receiver"),
                "retransmit": exact("the maximum retransmission timeout of the simulated TCP"),
            },
        ),
    ),
)
