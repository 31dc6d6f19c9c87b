"""Classification of the Redis error replies that prove that a command had no effect.

Redis does not roll back. A plain command checks its arguments before it writes, but a script keeps
what it wrote before an error, and it can return any error text. For scripts, only the exact replies
that the server gives before the first write count.
"""

import re

_BEFORE_ANY_WRITE = re.compile(
    r"(MOVED|ASK) \d+ \S*:\d+$"
    r"|TRYAGAIN Multiple keys request"
    r"|CLUSTERDOWN (The cluster is down|Hash slot not served)"
    r"|CROSSSLOT Keys in request"
    r"|MASTERDOWN Link with MASTER is down"
    r"|BUSY \w+ is busy running"
    r"|NOSCRIPT No matching script"
    r"|NOPERM .* to (run the '(eval|evalsha|fcall)'|access .* used as arguments$)"
    r"|(ERR Error running script .*: -)?"
    r"(READONLY (You can't write against|Can not run script with write flag)"
    r"|OOM (command not allowed when used memory|allow-oom flag is not set)"
    r"|MISCONF (\w+ is configured to save|Errors writing to the AOF)"
    r"|NOREPLICAS Not enough good (replicas|slaves))"
    r"|ERR (unknown command|Error compiling script|Function not found|Number of keys can't be"
    r"|wrong number of arguments for '(eval|evalsha|fcall)')"
)
_CODES = frozenset({
    "ASK", "BUSY", "BUSYGROUP", "BUSYKEY", "CLUSTERDOWN", "CROSSSLOT", "EXECABORT", "MASTERDOWN",
    "MISCONF", "MOVED", "NOGROUP", "NOPERM", "NOPROTO", "NOREPLICAS", "NOSCRIPT", "OOM", "READONLY",
    "TRYAGAIN", "WRONGTYPE",
})  # fmt: skip
_INVALID_ARGUMENTS = re.compile(
    r"ERR (unknown (sub)?command|wrong number of arguments|syntax error|no such key|invalid "
    r"|.* is not an? (valid )?(integer|float)|min or max |.*out of range"
    r"|(increment|decrement).* would (overflow|produce)|resulting score is not a number"
    r"|string exceeds maximum|The ID specified in XADD|DUMP payload|.* not compatible)",
    re.I,
)
"""Proxies and modules also use ERR for errors in mid-command, so the text must match."""

_SCRIPTS = frozenset({"EVAL", "EVALSHA", "FCALL", "TFCALL", "TFCALLASYNC", "MIGRATE"})
"""MIGRATE is like a script in that it keeps the keys that it moved before an error."""
_READ_ONLY_SCRIPTS = frozenset({"EVAL_RO", "EVALSHA_RO", "FCALL_RO"})


def had_no_effect(command: str, error: str) -> bool:
    """Return whether an error reply proves that the named command changed nothing."""
    name = command.upper()
    if name in _READ_ONLY_SCRIPTS or _BEFORE_ANY_WRITE.match(error):
        return True
    if name in _SCRIPTS or "." in name:  # The commands of modules have a dot in their names.
        return False
    return error.partition(" ")[0] in _CODES or _INVALID_ARGUMENTS.match(error) is not None
