"""Suggested fixes for a host that lacks the permissions or kernel features to create the test
network.
"""

from pathlib import Path

from planc_host.system_calls.paths import text_or_empty

_SYSCTLS = {
    "kernel/apparmor_restrict_unprivileged_userns": ("1", "0"),
    "kernel/unprivileged_userns_clone": ("0", "1"),
    "user/max_user_namespaces": ("0", "15000"),
    "user/max_net_namespaces": ("0", "15000"),
}
"""Sysctls, each with the value that forbids namespaces and a value that allows them."""
_MODULES = "bridge veth nf_tables nft_reject_inet inet_diag tcp_diag"
_CONTAINER = (
    "in a container: `docker run --cap-add SYS_ADMIN --cap-add NET_ADMIN "
    "--security-opt seccomp=unconfined --security-opt apparmor=unconfined ...`"
)
_WRITABLE = "in a container: `docker run --security-opt systempaths=unconfined ...`"


def remedies(reasons: list[str], root: Path = Path("/proc")) -> list[str]:
    """Return fixes for the kernel's error messages, with the most likely one first."""
    if not reasons:
        return []
    found = [
        f"`sudo sysctl -w {name.replace('/', '.')}={allows}`"
        for name, (refuses, allows) in _SYSCTLS.items()
        if text_or_empty(root / "sys" / name) == refuses
    ]
    text = " ".join(reasons)
    if not found and "not permitted" in text:
        found.append(_CONTAINER if _is_filtered(root) else "run as root")
    if "not supported" in text or "No such file" in text:
        found.append(f"`sudo modprobe -a {_MODULES}`")
    if "Read-only file system" in text:
        found.append(_WRITABLE)
    return found


def _is_filtered(root: Path) -> bool:
    """Return whether this process has a seccomp filter, as it does in a container."""
    return "\nSeccomp:\t2" in text_or_empty(root / "self/status")
