"""The settings of a run as the runner pod sees them, and the ownership of its objects."""

import json
import os
from dataclasses import asdict, dataclass

from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api.resources import Object

SETTINGS_VARIABLE = "PLANC_KUBERNETES_RUN"
RUN_LABEL = "planc.dev/run"
"""Its value is the id of the run that created the object."""
COMPONENT_LABEL = "planc.dev/component"
"""Its value is `runner` on the runner pod, which is never a target."""
OPT_IN_LABEL = "planc.dev/allow-faults"
"""An existing namespace needs this label, with the value `true`."""
LEASE_NAME = "planc-run"


@dataclass(frozen=True, kw_only=True)
class RunSettings:
    """What the user chose on the command line. No plan can change it."""

    namespace: str
    run_id: str
    """Unique per command, and valid as a label value and within a name."""
    image: str
    """The image of the runner and the agents."""
    image_pull_policy: str = "IfNotPresent"
    image_pull_secret: str = ""
    """The name of a Secret in the namespace for the pods that use the image, or nothing."""
    adopt: bool = False
    """True if clusters use the running pods, and their charts and manifests are ignored."""
    lease_uid: str = ""
    """The UID of the run's Lease. Deleting the Lease deletes every object that it owns."""
    owns_namespace: bool = False
    """True if the run created the namespace, and removes it at its end."""
    allow_drain: bool = False
    allow_host_access: bool = False
    """Allows faults in pods that share the network or the processes of their node."""
    runner_pod: str = ""
    runner_node: str = ""
    """The node of the runner pod. A drain must leave that pod alone."""
    runner_address: str = ""

    @property
    def labels(self) -> dict[str, str]:
        return {RUN_LABEL: self.run_id}

    @property
    def selector(self) -> str:
        return f"{RUN_LABEL}={self.run_id}"

    def owned(self, body: Object) -> Object:
        """Return a namespaced object with the run's label, and with the run's Lease as owner."""
        metadata = dict(body.get("metadata") or {})
        metadata["labels"] = {**(metadata.get("labels") or {}), **self.labels}
        if self.lease_uid:
            owner = {
                "apiVersion": "coordination.k8s.io/v1",
                "kind": "Lease",
                "name": LEASE_NAME,
                "uid": self.lease_uid,
            }
            metadata["ownerReferences"] = [*(metadata.get("ownerReferences") or []), owner]
        return {**body, "metadata": metadata}

    def created(self, body: Object) -> bool:
        """Return whether this run created the object."""
        return bool((body["metadata"].get("labels") or {}).get(RUN_LABEL) == self.run_id)

    def encode(self) -> str:
        return json.dumps(asdict(self))

    @classmethod
    def from_environment(cls) -> RunSettings:
        if not (text := os.environ.get(SETTINGS_VARIABLE)):
            raise CannotRun(
                "the backend `kubernetes` runs only in the runner pod that `planc run` starts",
                help="use `planc run --on kubernetes --context CONTEXT --namespace NAMESPACE "
                "--image IMAGE` instead of pytest",
            )
        return cls(**json.loads(text))
