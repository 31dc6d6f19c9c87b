"""The facts about a pod that planc uses, extracted from its API object."""

import re
from dataclasses import dataclass, field

from planc_runtime.kubernetes_api.memory_headroom import lasting_containers
from planc_runtime.kubernetes_api.resources import Object

_DEFAULT_CONTAINER = "kubectl.kubernetes.io/default-container"
_NO_IMAGE = ("ErrImageNeverPull", "InvalidImageName", "ImagePullBackOff")
_HOPELESS_RESTARTS = 4
_SIGNALLED = range(129, 160)
"""Container runtimes report the signal N as the exit code 128 + N."""


@dataclass(frozen=True, slots=True)
class PodState:
    """A pod at one instant. Without a `uid`, the node has no pod at present."""

    pod: str = ""
    uid: str = ""
    address: str = ""
    """Empty until the pod's network exists."""
    host: str = ""
    """The Kubernetes node that runs the pod."""
    container: str = ""
    """The name of the container that runs the service."""
    container_id: str = ""
    """It differs for each incarnation."""
    running: bool = False
    ready: bool = False
    terminating: bool = False
    finished: bool = False
    """True if the pod has ended, so that kubelet restarts none of its containers."""
    restarts: int = 0
    body: Object = field(default_factory=dict, compare=False, repr=False)
    """The whole API object."""

    @classmethod
    def of(cls, body: Object, container: str | None = None) -> PodState:
        metadata, status = body["metadata"], body.get("status") or {}
        container = container or default_container(body)
        own = container_status(body, container)
        running = "running" in own.get("state", {})
        terminating = "deletionTimestamp" in metadata
        finished = status.get("phase") in ("Succeeded", "Failed")
        conditions = {each["type"]: each["status"] for each in status.get("conditions") or []}
        return cls(
            metadata["name"],
            metadata["uid"],
            # The address of a finished pod may already belong to another one.
            "" if finished else status.get("podIP", ""),
            body["spec"].get("nodeName", ""),
            container,
            own.get("containerID", ""),
            running and not finished,
            running and conditions.get("Ready") == "True" and not terminating,
            terminating,
            finished,
            own.get("restartCount", 0),
            body,
        )

    @property
    def live(self) -> bool:
        """True if the pod exists and is meant to stay."""
        return bool(self.uid) and not self.terminating and not self.finished

    @property
    def hopeless(self) -> bool:
        """True if it will evidently not get ready by itself."""
        if self.ready or not self.live:
            return False
        lasting = {each["name"] for each in lasting_containers(self.body["spec"])}
        return any(
            each.get("state", {}).get("waiting", {}).get("reason") in _NO_IMAGE
            or (
                each["name"] in lasting
                and "running" not in each.get("state", {})
                and each.get("restartCount", 0) >= _HOPELESS_RESTARTS
            )
            for each in container_statuses(self.body)
        )

    @property
    def missing_image(self) -> str:
        """The first image that its node could not pull, or nothing."""
        for each in container_statuses(self.body):
            if each.get("state", {}).get("waiting", {}).get("reason") in (
                *_NO_IMAGE,
                "ErrImagePull",
            ):
                return str(each.get("image") or each["name"])
        return ""

    @property
    def container_spec(self) -> Object:
        containers = self.body.get("spec", {}).get("containers", [])
        return next((each for each in containers if each["name"] == self.container), {})

    def termination(self, container_id: str) -> Object:
        """Return the record of an incarnation's exit, or nothing if the pod no longer has it."""
        own = container_status(self.body, self.container)
        records = (own.get(key, {}).get("terminated", {}) for key in ("state", "lastState"))
        return next((each for each in records if each.get("containerID") == container_id), {})

    def obstacle(self) -> str:
        """Describe why the pod is not ready."""
        if not self.uid:
            return "it has no pod"
        status = self.body.get("status") or {}
        if self.terminating or self.finished:
            return f"pod {self.pod} is {'terminating' if self.terminating else status['phase']}"
        for each in container_statuses(self.body):
            waiting = each.get("state", {}).get("waiting", {})
            if waiting.get("reason") not in (None, "PodInitializing"):
                reason = ": ".join(filter(None, (waiting["reason"], waiting.get("message"))))
                return f"container {each['name']} of pod {self.pod} is waiting: {reason}"
            if code := each.get("state", {}).get("terminated", {}).get("exitCode"):
                return f"container {each['name']} of pod {self.pod} exited with {code}"
        unmet = (each for each in status.get("conditions") or [] if each["status"] != "True")
        message = next((each["message"] for each in unmet if each.get("message")), "")
        return f"pod {self.pod} is not ready" + (f": {message}" if message else "")


def pod_order(name: str) -> str:
    """Return the key by which pods get their nodes, with `db-2` before `db-10`."""
    return re.sub(r"\d+$", lambda number: number[0].zfill(9), name)


def default_container(pod: Object) -> str:
    """Return the container that kubectl would choose in a pod or a pod template."""
    annotations = (pod.get("metadata") or {}).get("annotations") or {}
    names = [each["name"] for each in pod["spec"]["containers"]]
    named = annotations.get(_DEFAULT_CONTAINER)
    return str(named if named in names else names[0])


def container_statuses(pod: Object) -> list[Object]:
    """Return the statuses of a pod's own containers, in the order in which they start."""
    status = pod.get("status") or {}
    return [*status.get("initContainerStatuses", []), *status.get("containerStatuses", [])]


def container_status(pod: Object, name: str) -> Object:
    ephemeral = (pod.get("status") or {}).get("ephemeralContainerStatuses", [])
    statuses = (*container_statuses(pod), *ephemeral)
    return next((each for each in statuses if each["name"] == name), {})


def controller_of(body: Object) -> Object:
    """Return the reference to the controller of an object, or nothing."""
    owners = body["metadata"].get("ownerReferences") or []
    return next((each for each in owners if each.get("controller")), {})


def exit_status(code: int) -> int:
    """Convert a container's exit code to 0..255, or the negated signal number."""
    return 128 - code if code in _SIGNALLED else code
