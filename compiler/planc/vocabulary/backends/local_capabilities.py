"""Tables of the faults and other capabilities that the `local` backend supports in each network
mode.

Faults of processes, clocks and disks need no network isolation and are the same in every mode.
"""

from planc.vocabulary.backends.capability_types import (
    WITHOUT_PODS,
    Backend,
    Mode,
    Support,
    approximate,
    exact,
    impossible,
)

_PROCESSES = {
    "crash": exact("SIGKILL to all processes of the node"),
    "stop": exact("the service's stop signal, then SIGKILL if it is ignored"),
    "restart": exact("a new process on the same data directory"),
    "pause": exact("SIGSTOP to all processes of the node"),
    "signal": exact("the signal is sent to the node's main process"),
    "crash_child": exact("SIGKILL to the oldest child of the node's server"),
    "probe": exact("read from /proc for all processes of the node"),
    **WITHOUT_PODS,
}
_CLOCKS = dict.fromkeys(
    ("skew", "jump", "drift"),
    exact(
        "the vDSO is patched in the memory of each process",
        "only the wall clock changes, and only on x86-64; a program that a node executes later "
        "gets the change within a quarter of a second",
    ),
)
_NOT_INTERCEPTED = "a write with O_SYNC makes the fault indeterminate; io_uring is refused"
_SYNCS = {
    "slow_disk": exact("sync calls are intercepted with seccomp", _NOT_INTERCEPTED),
    "fail_fsync": exact(
        "as `slow_disk`, with EIO; a later power cut loses the dirty pages", _NOT_INTERCEPTED
    ),
    "flip_bits": exact("bits of the files are flipped at positions derived from the seed"),
}
_WATCHED_FILES = {
    "fill_disk": exact(
        "all writes in the data directory are intercepted with seccomp; a write that grows a "
        "file fails with ENOSPC, and statfs reports no free space"
    ),
    "lose_unsynced": approximate(
        "every write is journaled (seccomp) and rolled back when the node is down; libaio and "
        "mappings with over 64 MiB of data are not tracked and make the fault indeterminate"
    ),
    "at_step": exact(
        "file calls, sends and reads are intercepted with seccomp, and the call waits for the fault"
    ),
}
_RESOURCES = {
    "limit_memory": approximate(
        "allocations above RLIMIT_DATA fail with ENOMEM, and no process is killed"
    ),
    "throttle_cpu": approximate("the node is stopped and continued in slices of milliseconds"),
    "exhaust_files": exact("RLIMIT_NOFILE is lowered to the lowest free descriptor"),
}
_HOST: dict[str, Support] = {
    **_PROCESSES,
    **_CLOCKS,
    **_SYNCS,
    **_WATCHED_FILES,
    **_RESOURCES,
    "hang_up": exact("the client gives up as it does after a timeout"),
}

_NETNS: dict[str, Support] = {
    **_HOST,
    "partition": exact("frames are dropped in the bridge (nftables)"),
    "slow": exact("frames are queued in a user-space switch"),
    "drop": exact("applied to frames in the switch"),
    "duplicate": exact("applied to frames in the switch"),
    "reorder": exact("applied to frames in the switch"),
    "corrupt": exact("one bit of the payload is flipped; the receiver's checksum detects it"),
    "limit": exact("frames are queued in the switch"),
    "refuse": exact("RST from the target's firewall"),
    "cut": exact("both ends are reset (SOCK_DESTROY)"),
    "cut_silently": exact("frames are dropped, and then the target's sockets are destroyed"),
    "cut_mid_reply": exact("the switch delivers a part of the reply, and then FIN"),
    "on_port": exact(
        "the receiver's firewall drops or refuses the port's packets; for other faults, all "
        "frames of the link pass the switch, which impairs those of the port"
    ),
    "fail_names": exact("the node's own hosts file is emptied, and its name server knows no name"),
    "move_name": exact("the name server of each node gives the new address"),
    "ipv6": exact("each host also has a unique local address; faults apply to both IP versions"),
    "multicast": exact("the bridge delivers it, and the switch delivers copies on impaired links"),
    "retransmit": approximate("it sets tcp_rto_max_ms, which needs Linux 6.15 and is at least 1 s"),
    "file_view": exact("overlayfs in a mount namespace"),
}

_NO_PACKETS = impossible("the proxy forwards TCP streams and does not see packets")
_REDIRECT: dict[str, Support] = {
    **_HOST,
    "partition": approximate(
        "SYNs get no response, and streams are buffered and resume as soon as the fault is "
        "healed; datagrams are dropped, except on connected sockets and with sendmmsg"
    ),
    "slow": approximate("streams are delayed, but datagrams and handshakes are not"),
    "drop": _NO_PACKETS,
    "duplicate": _NO_PACKETS,
    "reorder": _NO_PACKETS,
    "corrupt": _NO_PACKETS,
    "limit": approximate("streams are limited in chunks of 4 KiB, but datagrams are not limited"),
    "refuse": exact("RST from a port that is bound but not listening"),
    "cut": exact("both ends are reset"),
    "cut_silently": _NO_PACKETS,
    "cut_mid_reply": _NO_PACKETS,
    "on_port": impossible("the proxy applies each fault to all connections between two hosts"),
    "fail_names": impossible("nodes read the hosts file of this host"),
    "move_name": impossible("nodes read the hosts file of this host"),
    "ipv6": impossible("the addresses in 127.0.0.0/8 are IPv4 only"),
    "multicast": impossible("all nodes share one interface and its multicast groups"),
    "retransmit": impossible("the setting is global to this host, so planc does not change it"),
    "file_view": impossible("nodes run in a copy of the project"),
}

_NO_NETWORK = impossible("all nodes share the network of this host")
_LOOPBACK: dict[str, Support] = {
    **_HOST,
    **{name: _NO_NETWORK for name in _NETNS if name not in _HOST},
}

LOCAL = Backend(
    "local",
    "real processes on this host, each in its own network namespace",
    (
        Mode("root", "network namespaces created by root", "CAP_SYS_ADMIN", _NETNS),
        Mode(
            "userns",
            "network namespaces owned by an unprivileged user",
            "unprivileged user namespaces",
            _NETNS,
        ),
        Mode("redirect", "connections pass through a proxy process", "seccomp filters", _REDIRECT),
        Mode(
            "loopback", "addresses in 127.0.0.0/8 on the network of this host", "nothing", _LOOPBACK
        ),
    ),
)
