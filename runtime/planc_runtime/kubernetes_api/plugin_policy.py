"""The policy in kubectl's preferences file, kuberc, on which credential plug-ins may run."""

import os
import shutil
from pathlib import Path
from typing import Any

lazy import yaml

from planc_runtime.errors import CannotRun


def require_permission(program: str) -> None:
    """Raise CannotRun if the policy forbids a program, or cannot be understood."""
    named = os.environ.get("KUBERC")
    if named == "off" or os.environ.get("KUBECTL_KUBERC", "").lower() == "false":
        return
    path = Path(named or os.path.expanduser("~/.kube/kuberc"))
    if not named and not os.path.exists(path):
        return
    try:
        documents = filter(None, yaml.safe_load_all(path.read_bytes()))
        is_allowed = all(_allows(each, program) for each in documents)
    except AttributeError, KeyError, OSError, TypeError, ValueError, yaml.YAMLError:
        raise CannotRun(
            f"cannot read the policy for credential plug-ins in {path}",
            help="it must be a YAML file whose `credentialPluginPolicy` is AllowAll, DenyAll or "
            "Allowlist; only the last has a `credentialPluginAllowlist`",
        ) from None
    if not is_allowed:
        raise CannotRun(
            f"{path} does not allow the credential plug-in `{program}`",
            help="if you trust it, add it to `credentialPluginAllowlist`, with "
            "`credentialPluginPolicy: Allowlist`",
        )


def _allows(preferences: dict[str, Any], program: str) -> bool:
    policy = preferences.get("credentialPluginPolicy") or "AllowAll"
    entries = preferences.get("credentialPluginAllowlist")
    if entries is None:
        return {"AllowAll": True, "DenyAll": False}[policy]
    if policy != "Allowlist":
        raise ValueError
    # kubectl 1.35 calls the field `name`.
    return _resolved(program) in {_resolved(e.get("command") or e["name"]) for e in entries}


def _resolved(program: str) -> str:
    return shutil.which(program) or program
