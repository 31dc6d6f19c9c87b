"""Table of the built-in faults, with one row for each.

A row determines the fault's syntax node, its text in reports, its support on each backend, and how
`planc lint`, `planc diff` and `planc hunt` treat it. Code that treats several faults alike uses the
sets below the table, so that a new row needs no other edit to join them. `planc_runtime.faults` and
the backends only apply it.
"""

from collections.abc import Collection

from planc_vocabulary.fault_definition import (
    Calls,
    EffectCounter,
    Family,
    FaultDefinition,
    Hunted,
    Trait,
    approximate,
    exact,
    impossible,
    self_evident,
)

SENDABLE_SIGNALS = ("HUP", "USR1", "USR2", "WINCH")
"""The signals that `send` accepts. Programs usually handle them and keep running."""
ERROR_STATUSES = range(400, 600)
"""The HTTP statuses with which requests can be refused."""
HOOKS = "hooks"
"""The pseudo-capability of faults that the service implements itself through a hook."""
HOOKED_FAULTS = ("crash", "stop", "restart", "pause")
"""The faults that a hook of the same name implements on the backend `external`."""
ON_PORT = "on_port"
"""The capability to limit a link fault to one port. The fault's own capability is needed too."""

_NODE_EXITED = self_evident("the node has exited")
_POD_IS_GONE = self_evident("the pod is gone")
_CHUNKS = "the mode `redirect` counts chunks of TCP streams"
_IN_THE_SWITCH = exact("applied to frames in the switch")
_GIVES_UP = exact("the client gives up as it does after a timeout")
_CLOCK_READS = EffectCounter(
    "reads of the wall clock",
    "reads of the clock are counted only on `sim`, because real programs need no system call for "
    "them; elsewhere, a program that never reads its clock is not affected, and the scenario can "
    "pass",
)
_WALL_CLOCK = exact("the wall clock of the host")
_VDSO = exact(
    "the vDSO is patched in the memory of each process",
    "only the wall clock changes, and only on x86-64; a program that a node executes later gets "
    "the change within a quarter of a second",
)
_NOT_INTERCEPTED = "a write with O_SYNC makes the fault indeterminate; io_uring is refused"
_ONLY_PYTHON = "only the calls of Python code and of `sqlite3` are affected"
_METADATA = "the mode, the owner and the times of a file can still change"
_MAPPED = "an access to a mapped file is not delayed"
_SEEDED_FLIPS = exact("bits of the files are flipped at positions derived from the seed")

FAULTS: dict[str, FaultDefinition] = {
    row.kind: row
    for row in [
        FaultDefinition(
            "crash", "crash {nodes}", "node", "crash", function=True,
            traits=Trait.TAKES_DOWN | Trait.KILLS,
            milder="stop restart pause upgrade signal crash_child", title="a crash",
            hunted=Hunted.IN_SCHEDULES | Hunted.AT_POINTS, advisory="crash",
            effect=_NODE_EXITED,
            on_sim=exact("tasks, timers and sockets are discarded between two callbacks"),
            on_local=exact("SIGKILL to all processes of the node"),
        ),
        FaultDefinition(
            "stop", "stop {nodes}", "node", "stop", function=True, traits=Trait.TAKES_DOWN,
            milder="restart signal", title="a restart",
            effect=_NODE_EXITED,
            on_sim=exact("the SIGTERM handler is called, or main is cancelled"),
            on_local=exact("the service's stop signal, then SIGKILL if it is ignored"),
        ),
        FaultDefinition(
            "restart", "restart {nodes}", "node", "restart", function=True,
            traits=Trait.TAKES_DOWN | Trait.RESTARTS, milder="signal", title="a restart",
            hunted=Hunted.IN_SCHEDULES,
            effect=self_evident("the node runs again"),
            on_sim=exact("new modules and memory on the same disk"),
            on_local=exact("a new process on the same data directory"),
        ),
        FaultDefinition(
            "pause", "pause {nodes}", "node", "pause", function=True,
            traits=Trait.FREEZES | Trait.NEEDS_PROCESS, milder="signal", title="a stall",
            hunted=Hunted.DELAY,
            effect=self_evident("the node is frozen"),
            on_sim=exact("no callback runs, but the simulated kernel keeps receiving data"),
            on_local=exact("SIGSTOP to all processes of the node"),
        ),
        FaultDefinition(
            "resume", "resume {nodes}", "node", "pause", lasts=False, function=True,
            traits=Trait.HEALS,
        ),
        FaultDefinition(
            "start", "start {nodes}", "node", "restart", lasts=False, function=True,
            traits=Trait.HEALS,
        ),
        FaultDefinition(
            "upgrade", "upgrade {nodes} to VERSION", "node", "restart", ends_itself=True,
            function=True, traits=Trait.ROLLS_OUT,
        ),
        FaultDefinition(
            "roll_back", "roll back {nodes}", "node", "restart", ends_itself=True, function=True,
            traits=Trait.ROLLS_OUT,
        ),
        FaultDefinition(
            "signal", "send {signal} to {nodes}", "node", "signal", "signal", lasts=False,
            effect=EffectCounter("", "nothing is counted, because the reaction is up to the node"),
            on_sim=exact("the node's handler is called, or the signal's default action is taken"),
            on_local=exact("the signal is sent to the node's main process"),
        ),
        FaultDefinition(
            "crash_child", "crash child of {nodes}", "node", "crash_child", lasts=False,
            traits=Trait.KILLS | Trait.NEEDS_PROCESS, milder="signal",
            title="the death of a child process", hunted=Hunted.IN_INCIDENTS,
            advisory="child-death",
            effect=self_evident("the process is gone"),
            on_sim=approximate("a simulated node has no child, so the fault misses its target"),
            on_local=exact("SIGKILL to the oldest child of the node's server"),
        ),
        FaultDefinition("inject_hook", "inject {hook} into {nodes}", "node", HOOKS, "hook"),
        FaultDefinition(
            "delete_pod", "delete pod of {nodes}", "pod", "delete_pod", ends_itself=True,
            effect=_POD_IS_GONE,
        ),
        FaultDefinition(
            "evict", "evict {nodes}", "pod", "evict", ends_itself=True,
            effect=_POD_IS_GONE,
        ),
        FaultDefinition(
            "drain", "drain node of {nodes}", "pod", "drain",
            effect=_POD_IS_GONE,
        ),
        FaultDefinition(
            "rollout", "roll out {nodes}", "pod", "rollout", ends_itself=True, function=True,
            traits=Trait.ROLLS_OUT,
            effect=self_evident("every pod has been replaced"),
        ),
        FaultDefinition(
            "partition", "partition {nodes} | {nodes}", "link", "partition", function=True,
            traits=Trait.PARTITIONS,
            milder="partition_one_way bridge slow drop duplicate reorder limit flap refuse cut",
            title="a partition", hunted=Hunted.DELAY,
            effect=EffectCounter("packets that were cut off", _CHUNKS),
            on_sim=exact("datagrams are dropped, and TCP segments wait for their retransmission"),
            on_local=exact("frames are dropped in the bridge (nftables)"),
        ),
        FaultDefinition(
            "partition_one_way", "partition {nodes} -> {nodes}", "link", "partition", function=True,
            traits=Trait.PARTITIONS, title="a partition", hunted=Hunted.DELAY,
        ),
        FaultDefinition(
            "bridge", "bridge through {nodes}", "link", "partition", function=True,
            traits=Trait.PARTITIONS, title="a partition", hunted=Hunted.DELAY,
        ),
        FaultDefinition(
            "isolate", "isolate {nodes}", "link", "partition", function=True,
            traits=Trait.PARTITIONS | Trait.NEEDS_PROCESS,
            milder="partition partition_one_way slow drop duplicate reorder flap refuse cut",
            title="a partition", hunted=Hunted.DELAY,
        ),
        FaultDefinition(
            "slow", "slow {links} by {delay}", "link", "slow", "duration", spread=True,
            larger="harder", function=True, traits=Trait.NEEDS_PROCESS, title="a slow network",
            hunted=Hunted.DELAY,
            effect=EffectCounter("packets that were late", _CHUNKS),
            on_sim=exact("packets are delayed in virtual time"),
            on_local=exact("frames are queued in a user-space switch"),
        ),
        FaultDefinition(
            "drop", "drop {share} on {links}", "link", "drop", "percent", larger="harder",
            function=True, traits=Trait.NEEDS_PROCESS, milder="duplicate reorder",
            title="packet loss", hunted=Hunted.DELAY,
            effect=EffectCounter("packets that were dropped"),
            on_sim=exact(
                "datagrams are dropped; a lost TCP segment is delayed by its retransmission",
            ),
            on_local=_IN_THE_SWITCH,
        ),
        FaultDefinition(
            "duplicate", "duplicate {share} on {links}", "link", "duplicate", "percent",
            larger="harder", function=True, traits=Trait.NEEDS_PROCESS, title="duplicated packets",
            hunted=Hunted.IN_SCHEDULES,
            effect=EffectCounter("packets that were doubled"),
            on_sim=exact("datagrams arrive twice; TCP discards duplicates"),
            on_local=_IN_THE_SWITCH,
        ),
        FaultDefinition(
            "reorder", "reorder {share} on {links}", "link", "reorder", "percent", larger="harder",
            function=True, traits=Trait.NEEDS_PROCESS, title="reordered packets",
            hunted=Hunted.IN_SCHEDULES,
            effect=EffectCounter("packets that were overtaken"),
            on_sim=exact("datagrams overtake each other; TCP restores the order"),
            on_local=_IN_THE_SWITCH,
        ),
        FaultDefinition(
            "corrupt", "corrupt {share} on {links}", "link", "corrupt", "percent", larger="harder",
            function=True, traits=Trait.NEEDS_PROCESS,
            effect=EffectCounter("packets that were damaged"),
            on_sim=exact(
                "one bit of a datagram is flipped; TCP discards and retransmits the segment",
            ),
            on_local=exact("one bit of the payload is flipped; the receiver's checksum detects it"),
        ),
        FaultDefinition(
            "limit", "limit {links} to {rate}", "link", "limit", "bandwidth", larger="milder",
            function=True, traits=Trait.NEEDS_PROCESS,
            effect=EffectCounter("packets that were queued for a millisecond or longer"),
            on_sim=exact("packets are queued on the link"),
            on_local=exact("frames are queued in the switch"),
        ),
        FaultDefinition(
            "flap", "flap {links} every {period}", "link", "partition", "duration", function=True,
            traits=Trait.NEEDS_PROCESS,
        ),
        FaultDefinition(
            "refuse", "refuse connections to {nodes} [from {nodes}]", "link", "refuse",
            function=True,
            effect=EffectCounter("connections that were refused"),
            on_sim=exact("a SYN gets an RST"),
            on_local=exact("RST from the target's firewall"),
        ),
        FaultDefinition(
            "refuse_requests", "refuse {share} of requests to {nodes} with {status}", "link",
            "refuse_requests", "percent", larger="harder", traits=Trait.NEEDS_PROCESS,
            title="a refused request", hunted=Hunted.IN_INCIDENTS,
            effect=EffectCounter("HTTP requests that were refused"),
            on_sim=exact("the network answers, and resets the target's end"),
            on_local=exact("the switch answers, and resets the target's end"),
        ),
        FaultDefinition(
            "cut", "cut connections of {nodes}", "link", "cut", lasts=False, function=True,
            traits=Trait.RESETS, title="a reset connection", hunted=Hunted.DELAY | Hunted.AT_POINTS,
            effect=EffectCounter("connection endpoints that were reset"),
            on_sim=exact("both ends receive an RST"),
            on_local=exact("both ends are reset (SOCK_DESTROY)"),
        ),
        FaultDefinition(
            "cut_silently", "cut connections of {nodes} silently", "link", "cut_silently",
            traits=Trait.NEEDS_PROCESS, title="a connection that dies silently",
            hunted=Hunted.IN_INCIDENTS, advisory="silent-connection",
            effect=EffectCounter("connections that were lost"),
            on_sim=exact(
                "segments are lost, and then the target's end is discarded",
                "TCP keepalive is not simulated",
            ),
            on_local=exact("frames are dropped, and then the target's sockets are destroyed"),
        ),
        FaultDefinition(
            "cut_mid_reply", "cut connections of {nodes} mid reply", "link", "cut_mid_reply",
            traits=Trait.NEEDS_PROCESS, title="a reply that is cut short",
            hunted=Hunted.IN_INCIDENTS,
            effect=EffectCounter("replies that were cut short"),
            on_sim=exact("a part of the reply is delivered, and then FIN"),
            on_local=exact("the switch delivers a part of the reply, and then FIN"),
        ),
        FaultDefinition(
            "hang_up", "cut connections of {nodes} mid request", "link", "hang_up",
            traits=Trait.NEEDS_PROCESS, title="a caller that hangs up", hunted=Hunted.IN_INCIDENTS,
            effect=EffectCounter("requests whose client hung up"),
            on_sim=_GIVES_UP,
            on_local=_GIVES_UP,
        ),
        FaultDefinition(
            "skew", "skew {nodes} by {by}", "clock", "skew", "duration", negative=True,
            function=True, title="clock skew", hunted=Hunted.IN_SCHEDULES, advisory="clock-skew",
            effect=_CLOCK_READS,
            on_sim=_WALL_CLOCK,
            on_local=_VDSO,
        ),
        FaultDefinition(
            "jump", "jump {nodes} by {by}", "clock", "jump", "duration", negative=True,
            function=True, milder="drift",
            effect=_CLOCK_READS,
            on_sim=_WALL_CLOCK,
            on_local=_VDSO,
        ),
        FaultDefinition(
            "drift", "drift {nodes} by {by}", "clock", "drift", "percent", negative=True,
            function=True,
            effect=EffectCounter(
                "reads of the clock, and timers that depend on it",
                _CLOCK_READS.caveat,
            ),
            on_sim=exact("the wall clock, the monotonic clock and timers"),
            on_local=_VDSO,
        ),
        FaultDefinition(
            "fill_disk", "fill disk of {nodes} [with {outcome}]", "disk", "fill_disk", "outcome",
            optional_amount=True, may_kill=True, function=True, milder="slow_disk fill_disk_to",
            title="a full disk", hunted=Hunted.AT_POINTS, advisory="full-disk",
            intercepts=Calls.FILES,
            effect=EffectCounter("writes that were refused"),
            on_sim=exact("ENOSPC", "only the files that Python code writes are affected"),
            on_local=exact(
                "all writes in the data directory are intercepted with seccomp; a write that "
                "needs space fails with ENOSPC, and statfs reports no free space",
            ),
        ),
        FaultDefinition(
            "fill_disk_to", "fill disk of {nodes} to {share}", "disk", "fill_disk_to", "percent",
            larger="harder", may_kill=True, title="a disk that is nearly full",
            intercepts=Calls.FILES,
            effect=EffectCounter("queries of the free space"),
            on_sim=exact("statvfs reports the share"),
            on_local=exact("statfs is intercepted with seccomp, and reports the share"),
        ),
        FaultDefinition(
            "fail_writes", "fail writes of {nodes}", "disk", "fail_writes", may_kill=True,
            milder="slow_disk slow_writes", title="a read-only disk",
            intercepts=Calls.FILES | Calls.OPENS,
            effect=EffectCounter("changes that were refused"),
            on_sim=exact("EROFS", f"{_ONLY_PYTHON}; {_METADATA}"),
            on_local=exact("the calls are intercepted with seccomp, and get EROFS", _METADATA),
        ),
        FaultDefinition(
            "slow_reads", "slow reads of {nodes} by {by}", "disk", "slow_reads", "duration",
            spread=True, larger="harder", traits=Trait.NEEDS_PROCESS, title="slow reads",
            intercepts=Calls.FILES | Calls.READS,
            effect=EffectCounter("reads that were delayed"),
            on_sim=exact("a read takes virtual time", f"{_ONLY_PYTHON}; {_MAPPED}"),
            on_local=exact("reads are intercepted with seccomp", _MAPPED),
        ),
        FaultDefinition(
            "slow_writes", "slow writes of {nodes} by {by}", "disk", "slow_writes", "duration",
            spread=True, larger="harder", traits=Trait.NEEDS_PROCESS, title="slow writes",
            intercepts=Calls.FILES,
            effect=EffectCounter("writes that were delayed"),
            on_sim=exact("a write takes virtual time", f"{_ONLY_PYTHON}; {_MAPPED}"),
            on_local=exact("writes are intercepted with seccomp", _MAPPED),
        ),
        FaultDefinition(
            "slow_disk", "slow disk of {nodes} by {by}", "disk", "slow_disk", "duration",
            spread=True, larger="harder", function=True, traits=Trait.NEEDS_PROCESS,
            title="a slow disk", hunted=Hunted.DELAY, intercepts=Calls.SYNCS,
            effect=EffectCounter("syncs that were delayed"),
            on_sim=exact("fsync takes virtual time"),
            on_local=exact("sync calls are intercepted with seccomp", _NOT_INTERCEPTED),
        ),
        FaultDefinition(
            "fail_fsync", "fail fsync of {nodes} [with {outcome}]", "disk", "fail_fsync", "outcome",
            optional_amount=True, may_kill=True, function=True, traits=Trait.NEEDS_PROCESS,
            milder="slow_disk", title="a failed sync", hunted=Hunted.AT_POINTS,
            advisory="failed-sync", intercepts=Calls.SYNCS,
            effect=EffectCounter("syncs that failed"),
            on_sim=exact("every sync fails with EIO, and the dirty pages are dropped, as on Linux"),
            on_local=exact(
                "as `slow_disk`, with EIO; a later power cut loses the dirty pages",
                _NOT_INTERCEPTED,
            ),
        ),
        FaultDefinition(
            "lose_unsynced", "lose unsynced writes [in {pattern}] of {nodes} [with {outcome}]",
            "disk", "lose_unsynced", "outcome", optional_amount=True, function=True,
            traits=Trait.TAKES_DOWN | Trait.KILLS | Trait.LOSES_WRITES,
            milder="crash stop restart pause upgrade", title="a power cut",
            hunted=Hunted.IN_SCHEDULES | Hunted.AT_POINTS, advisory="power-cut",
            intercepts=Calls.FILES,
            effect=EffectCounter("file changes and syncs before the power cut"),
            on_sim=exact(
                "content and directory entries that no sync made durable are lost",
                "the scenario cannot run if C code writes or syncs files directly",
            ),
            on_local=approximate(
                "every write is journaled (seccomp) and rolled back when the node is down; "
                "mappings with over 64 MiB of data are not tracked and make the fault "
                "indeterminate",
            ),
        ),
        FaultDefinition(
            "flip_bits", "flip [{count}] bits in {pattern} of {nodes}", "disk", "flip_bits",
            "number", optional_amount=True, lasts=False, larger="harder", may_kill=True,
            function=True, title="damaged files", hunted=Hunted.IN_INCIDENTS,
            advisory="damaged-files",
            effect=EffectCounter("", "planc cannot observe whether the files are read again"),
            on_sim=_SEEDED_FLIPS,
            on_local=_SEEDED_FLIPS,
        ),
        FaultDefinition(
            "truncate", "truncate {pattern} of {nodes}", "disk", "flip_bits", lasts=False,
            may_kill=True, title="damaged files", hunted=Hunted.IN_INCIDENTS,
            advisory="damaged-files",
        ),
        FaultDefinition(
            "delete", "delete {pattern} of {nodes}", "disk", "flip_bits", lasts=False,
            may_kill=True, milder="truncate", title="damaged files", hunted=Hunted.IN_INCIDENTS,
            advisory="damaged-files",
        ),
        FaultDefinition(
            "limit_memory", "limit memory of {nodes} to {size}", "resources", "limit_memory",
            "size", larger="milder", may_kill=True, function=True, traits=Trait.NEEDS_PROCESS,
            intercepts=Calls.REQUESTS,
            effect=EffectCounter("memory allocations that were refused"),
            on_sim=impossible("all nodes share one interpreter"),
            on_local=approximate(
                "allocations above RLIMIT_DATA fail with ENOMEM, and no process is killed",
            ),
        ),
        FaultDefinition(
            "throttle_cpu", "throttle cpu of {nodes} to {share}", "resources", "throttle_cpu",
            "percent", larger="milder", function=True, traits=Trait.NEEDS_PROCESS,
            effect=EffectCounter("times that the node was throttled after it used its share"),
            on_sim=approximate("each callback is assumed to take 50 us at full speed"),
            on_local=approximate("the node is stopped and continued in slices of milliseconds"),
        ),
        FaultDefinition(
            "exhaust_files", "exhaust files of {nodes}", "resources", "exhaust_files",
            may_kill=True, function=True, traits=Trait.NEEDS_PROCESS, intercepts=Calls.REQUESTS,
            effect=EffectCounter("calls that could not get a file descriptor"),
            on_sim=exact("the next open, socket or accept call fails with EMFILE"),
            on_local=exact("RLIMIT_NOFILE is lowered to the lowest free descriptor"),
        ),
        FaultDefinition(
            "fail_names", "fail names of {nodes}", "names", "fail_names", function=True,
            traits=Trait.NEEDS_PROCESS,
            effect=EffectCounter(
                "name lookups that failed",
                "lookups are counted only on `sim`, because a real node reads a hosts file",
            ),
            on_sim=exact("getaddrinfo fails"),
            on_local=exact(
                "the node's own hosts file is emptied, and its name server knows no name",
            ),
        ),
        FaultDefinition(
            "move_name", "move alias {pattern} to {nodes}", "names", "move_name",
            title="a name that moves", hunted=Hunted.IN_INCIDENTS, advisory="moved-name",
            effect=EffectCounter("lookups of the moved name"),
            on_sim=exact("getaddrinfo gives the new address"),
            on_local=exact("the name server of each node gives the new address"),
        ),
        FaultDefinition(
            "lie", "make {nodes} lie", "byzantine", HOOKS, function=True, milder="crash silence",
        ),
        FaultDefinition(
            "equivocate", "make {nodes} equivocate", "byzantine", HOOKS, function=True,
            milder="crash silence",
        ),
        FaultDefinition("replay", "make {nodes} replay", "byzantine", HOOKS, function=True),
        FaultDefinition("silence", "silence {nodes}", "byzantine", HOOKS, function=True),
        FaultDefinition(
            "corrupt_messages", "corrupt messages of {nodes}", "byzantine", HOOKS, function=True,
        ),
    ]
}  # fmt: skip
"""The faults by kind, in the order of the documentation."""


def hook_for(kind: str, hooks: Collection[str]) -> str | None:
    """Return the hook that implements one of HOOKED_FAULTS. A restart can use the hook `stop`."""
    candidates = ("restart", "stop") if kind == "restart" else (kind,)
    return next((name for name in candidates if name in hooks), None)


def kinds_with(traits: Trait) -> frozenset[str]:
    """Return the faults that have any of some traits, such as `pause` for `Trait.FREEZES`."""
    return frozenset(kind for kind, row in FAULTS.items() if row.traits & traits)


def kinds_of(category: Family) -> frozenset[str]:
    """Return the faults of a category, such as `skew`, `jump` and `drift` for "clock"."""
    return frozenset(kind for kind, row in FAULTS.items() if row.category == category)


def kinds_hunted(where: Hunted) -> frozenset[str]:
    """Return the faults that a hunt injects in some way, such as `cut` for `Hunted.AT_POINTS`."""
    return frozenset(kind for kind, row in FAULTS.items() if row.hunted & where)


def kinds_intercepting(calls: Calls) -> frozenset[str]:
    """Return the faults that need any of some calls, such as `slow_disk` for `Calls.SYNCS`."""
    return frozenset(kind for kind, row in FAULTS.items() if row.intercepts & calls)


DOWN_KINDS = kinds_with(Trait.TAKES_DOWN)
KILLING_FAULTS = kinds_with(Trait.KILLS)
POWER_CUTS = kinds_with(Trait.LOSES_WRITES)
FREEZING = kinds_with(Trait.FREEZES)
VERSION_CHANGES = kinds_with(Trait.ROLLS_OUT)
PARTITIONS = kinds_with(Trait.PARTITIONS)
HEALING_FAULTS = kinds_with(Trait.HEALS)

CRASHES = DOWN_KINDS & KILLING_FAULTS
"""The faults that kill a node itself, whatever it is doing."""
INTERRUPTING = kinds_with(Trait.TAKES_DOWN | Trait.KILLS | Trait.RESETS)
"""The faults that end the operations in flight, instead of delaying them."""
POD_FAULTS = kinds_of("pod") - VERSION_CHANGES
"""The faults that remove a pod."""
REPLACING = VERSION_CHANGES | kinds_of("pod")
"""The faults that put a new node or pod in the place of their target."""
HEALED_BY_START = DOWN_KINDS | REPLACING
"""The faults that end when the node runs again, after which it has to recover its state."""
STARTING_FAULTS = HEALED_BY_START | {"start"}
"""The faults that start their nodes, at once or when they are healed."""
OF_MOCKS = frozenset({"crash", "stop", "restart", "start", "pause", "resume"})
"""The faults of a process that can also target a mock."""
HEALED_BY = {"start": HEALED_BY_START, "resume": FREEZING}
SELF_HEALING = kinds_with(Trait.RESTARTS) | {kind for kind, e in FAULTS.items() if e.ends_itself}
"""The faults that are over when their statement has finished, unless it has a `for`."""
BETWEEN_SIDES = frozenset(kind for kind in PARTITIONS if FAULTS[kind].slots.count("nodes") > 1)
"""The partitions whose statement names each side."""
RANDOM_FAULTS = frozenset(kind for kind in kinds_of("link") if FAULTS[kind].amount == "percent")
"""The faults that hit a share of the packets or requests."""
CLOCK_SHIFTS = frozenset(kind for kind in kinds_of("clock") if FAULTS[kind].amount == "duration")
"""The faults that set the wall clock to another time, instead of changing its speed."""
DAMAGING = frozenset(kind for kind in kinds_of("disk") if not FAULTS[kind].lasts)
"""The faults that damage files, which no heal repairs."""


def affects_mocks(kind: str) -> bool:
    """Return whether a mock can be a target of a fault. A bridge needs the rest of a cluster."""
    return kind in OF_MOCKS or (FAULTS[kind].category == "link" and kind != "bridge")
