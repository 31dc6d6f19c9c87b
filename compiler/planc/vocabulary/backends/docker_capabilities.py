"""Table of the faults and other capabilities that the `docker` backend supports."""

from planc.vocabulary.backends.capability_types import Backend, Mode
from planc.vocabulary.backends.local_capabilities import LOCAL
from planc_vocabulary.fault_definition import Support, exact, impossible

_LOCAL = LOCAL.modes[0].support

_SUPPORT: dict[str, Support] = {
    **_LOCAL,
    "crash": exact("SIGKILL to the container's init process, which terminates all other processes"),
    "stop": exact("the service's stop signal to the container, then SIGKILL if it is ignored"),
    "restart": exact("the same container starts again and keeps all its files"),
    "pause": exact("the control group is frozen"),
    "signal": exact(
        "the container engine signals the container's init process, which forwards the signal"
    ),
    "crash_child": exact("SIGKILL to the oldest child of the container's server"),
    "probe": exact("read from /proc for all processes of the container"),
    "file_view": impossible("a container has files of its own"),
    "throttle_cpu": exact(
        "CPU quota of the container's control group", "the minimum is 1 % of a core"
    ),
}

DOCKER = Backend(
    "docker",
    "one container per node, on a container engine",
    (
        Mode(
            "docker",
            "containers attached to the test network",
            "a container engine and permission to use its socket",
            _SUPPORT,
        ),
    ),
)
