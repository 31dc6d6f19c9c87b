"""Table of the ways in which `docker` differs from `local`, other than their fault capabilities.

It is the source of both the manual and the notes of `planc check --on docker`.
"""

from typing import NamedTuple


class Difference(NamedTuple):
    subject: str
    on_local: str
    on_docker: str
    advice: str
    reported_for: str
    """The parts of a plan at which `planc check --on docker` reports it."""


DIFFERENCES = {
    "programs": Difference(
        "the programs of `exec ... on NODE`",
        "are those of this host",
        "are those of the node's image",
        "add the program to the image, or run it on a node without an image",
        "`exec` on a node, if a service has an image",
    ),
    "stopped-node": Difference(
        "commands on a node that is not running",
        "see all of its files",
        "see only its volumes and its data directory, because they run in a temporary container",
        "keep the files that such a command needs in a volume",
        "`setup` of a service with an image, and `exec` in a scenario that stops or pauses a node",
    ),
    "exec-client": Difference(
        "the commands of a client over exec",
        "run on the client's host",
        "run in the container of a node with an image, where faults on the client's links do not "
        "reach them",
        "to stay on the client's host, use a program of this host and pass it `{node.ip}`",
        "a client over exec, if a service has an image",
    ),
    "disk": Difference(
        "a full disk, a power cut and damaged files",
        "affect the data directory",
        "also affect the volumes of an image, but not its other files, a tmpfs or an external "
        "volume",
        "keep the service's data in a volume",
        "these faults, if a service has an image",
    ),
    "privileges": Difference(
        "set-user-id programs, such as `sudo`,",
        "work if planc runs as root",
        "gain no privileges in a scenario with a disk fault or a limit on memory or files",
        "start the container as root and drop privileges with `gosu` or `setpriv`",
        "these faults, if a service has an image",
    ),
    "host-files": Difference(
        "the files of this host",
        "are writable",
        "are read-only outside the data directory, and each node has its own /tmp",
        "write to `{node.data}`",
        "`cwd` of a service without an image",
    ),
    "needs": Difference(
        "the programs and modules in `needs`",
        "are looked up on this host",
        "are not looked up for a service with an image",
        "install them in the image",
        "`needs` of a service with an image",
    ),
    "daemon": Difference(
        "programs that move to the background",
        "keep running",
        "are killed when the node's command exits",
        "run the server in the foreground",
        "a `command` with an option such as `--daemonize` or `--fork`",
    ),
    "environment": Difference(
        "the environment variables of planc",
        "are inherited by nodes",
        "are not inherited by a node with an image",
        "set them with `env`",
        "",
    ),
    "exit-status": Difference(
        "the exit statuses 129 to 192",
        "are reported as they are",
        "are reported as the signals 1 to 64",
        "use a status below 129",
        "",
    ),
    "coverage": Difference(
        "the lines that `--coverage` counts",
        "are those of the files that a node runs",
        "are, for Python and JavaScript in an image, only those of files that are identical to a "
        "file of the project",
        "build the image from the current source",
        "",
    ),
}
"""The differences by name. One without `reported_for` depends on nothing that a plan says."""
