"""Tables of the capabilities of the `local` backend in each network mode.

The rows of the faults describe the best mode. Faults of processes, clocks and disks need no network
isolation and are the same in every mode.
"""

from planc.vocabulary.backends.capability_types import WITHOUT_PODS, Backend, Mode
from planc_vocabulary.fault_definition import Support, approximate, exact, impossible
from planc_vocabulary.faults import FAULTS, kinds_of

_FAULTS = {kind: row.on_local for kind, row in FAULTS.items() if row.on_local}
# The client hangs up by itself.
_OF_NETWORK = (kinds_of("link") | kinds_of("names")) - {"hang_up"}
_HOST: dict[str, Support] = {
    **{kind: support for kind, support in _FAULTS.items() if kind not in _OF_NETWORK},
    **WITHOUT_PODS,
    "probe": exact("read from /proc for all processes of the node"),
    "at_step": exact(
        "file calls, sends and reads are intercepted with seccomp, and the call waits for the fault"
    ),
}

_NETNS: dict[str, Support] = {
    **_HOST,
    **_FAULTS,
    "on_port": exact(
        "the receiver's firewall drops or refuses the port's packets; for other faults, all "
        "frames of the link pass the switch, which impairs those of the port"
    ),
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
    "refuse_requests": _NO_PACKETS,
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
