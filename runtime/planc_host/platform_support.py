"""What this host's operating system can do: the backends that it runs, and the way to the others.

Code that needs to know the system asks this module. The calls that differ between systems are in
`system_calls`, and those that only Linux has are in `planc_runtime.linux`.
"""

import sys

LINUX, MACOS, WINDOWS = "Linux", "macOS", "Windows"
_SYSTEMS = {"linux": LINUX, "darwin": MACOS, "win32": WINDOWS}

BACKENDS = ("sim", "local", "docker", "kubernetes", "external")
"""The built-in backends. A plug-in decides for itself where it runs."""
_NATIVE = {
    LINUX: BACKENDS,
    MACOS: ("sim", "kubernetes", "external"),
}
"""The backends that each system runs without a container engine. Other systems have none."""


def host_system() -> str:
    """Return LINUX, MACOS, WINDOWS, or Python's name for another system. WSL is Linux."""
    return _SYSTEMS.get(sys.platform, sys.platform)


def runs_natively(backend: str) -> bool:
    """Return whether this operating system can run the backend itself."""
    return backend not in BACKENDS or backend in _NATIVE.get(host_system(), ())


def runs_in_container(backend: str) -> bool:
    """Return whether planc runs the backend on a container engine, because this system cannot."""
    return not runs_natively(backend) and backend != "kubernetes"


def unsupported_reason(backend: str) -> str | None:
    """Return the reason why this operating system cannot run a backend itself, or None."""
    if runs_natively(backend):
        return None
    if backend in _NATIVE[MACOS]:
        return f"the backend `{backend}` needs Linux or macOS, and this host runs {host_system()}"
    return (
        f"the backend `{backend}` needs Linux for its namespaces and for injecting faults "
        f"into processes, and this host runs {host_system()}"
    )


def way_to_linux() -> str:
    """Return where a user of this system runs the backends that it lacks, as `in ...`."""
    return "in WSL" if host_system() == WINDOWS else "in a Linux virtual machine"


def where(backend: str) -> str:
    """Return what advice to use a backend must add on this host, with a leading space."""
    if runs_in_container(backend):
        return " with a container engine"
    return "" if runs_natively(backend) else f" {way_to_linux()}"


def with_backend(backend: str) -> str:
    """Return the option that selects a backend, for advice that must work on this host."""
    return f"`--on {backend}`{where(backend)}"


ON_LOCAL, ON_DOCKER = (f"--on {backend}{where(backend)}" for backend in ("local", "docker"))
"""The same without quotes."""


def remedy(backend: str) -> str:
    """Return the advice for a backend that this system cannot run itself."""
    way = (
        "with `planc run` and a container engine" if runs_in_container(backend) else way_to_linux()
    )
    elsewhere = f"run it {way}"
    return f"{elsewhere}, or here with `--on sim`" if runs_natively("sim") else elsewhere
