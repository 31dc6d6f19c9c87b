"""The options of the backend `kubernetes`, which `run`, `mutate` and `hunt` share.

They exist only on the command line. A pull request can change plans and planc.yaml, and must not
be able to choose the cluster, the namespace or the opt-ins.
"""

import argparse
import os
import re
from collections.abc import Collection
from contextlib import AbstractContextManager, nullcontext
from pathlib import Path

from planc.cli.arguments import Parser
from planc.errors import UsageError, flag_of
from planc.execution.runner.selection import Selection
lazy from planc.cli import kubernetes_target
lazy from planc.execution.remote.kubernetes.target import Target
lazy from planc.project.project import Compiled, Project

_OPTIONS = (
    "context", "namespace", "image", "image_pull_secret", "adopt", "allow_drain",
    "allow_host_access", "env", "runner_pod",
)  # fmt: skip
_NAME = "[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?"


def namespace_name(text: str) -> str:
    if not re.fullmatch(_NAME, text):
        raise UsageError(
            f"`{text[:80]}` is not the name of a namespace",
            "use at most 63 lower-case letters, digits and hyphens",
        )
    return text


def _secret_name(text: str) -> str:
    if not re.fullmatch(f"({_NAME}/)?[a-z0-9][-.a-z0-9]*", text):
        raise UsageError(
            f"`{text[:80]}` is not the name of a Secret", "write NAME or NAMESPACE/NAME"
        )
    return text


def _variable(name: str) -> str:
    if name not in os.environ:
        raise UsageError(
            f"the environment variable `{name.partition('=')[0]}` of `--env` is not set",
            "export it, and give only its name: --env NAME",
        )
    return name


def add_cluster_options(parser: Parser) -> None:
    parser.option("--context", metavar="NAME", help="the kubeconfig context (no default)")
    parser.option(
        "--namespace", type=namespace_name, metavar="NAME", help="the namespace (no default)"
    )


def add_options(parser: Parser, *, dry_run: bool = False) -> None:
    parser.section("with --on kubernetes")
    add_cluster_options(parser)
    option = parser.option
    option("--image", metavar="NAME:TAG", help="the image that `planc kubernetes image` built")
    option("--image-pull-secret", type=_secret_name, metavar="[NAMESPACE/]NAME",
           help="the Secret for pulling that image")  # fmt: skip
    option("--adopt", action="store_true",
           help="test the running pods, and deploy no chart or manifest")  # fmt: skip
    option("--allow-drain", action="store_true", help="allow scenarios to cordon and drain nodes")
    option("--allow-host-access", action="store_true",
           help="allow deploying and faulting pods that have access to their node")  # fmt: skip
    option("--env", type=_variable, action="append", default=[], metavar="NAME",
           help="pass a variable to the plan's code, and redact its value; repeatable")  # fmt: skip
    option("--runner-pod", type=Path, metavar="FILE",
           help="YAML to merge into the runner pod, such as labels or resources")  # fmt: skip
    if dry_run:
        option("--dry-run", action="store_true",
               help="list the targets, faults and permissions, and change nothing")  # fmt: skip


def read_target(options: argparse.Namespace, backends: Collection[str]) -> Target | None:
    """Return the target, or None if the command does not use the backend. Raises UsageError."""
    given = [name for name in _OPTIONS if getattr(options, name)]
    if "kubernetes" not in backends:
        for name in (*given, *["dry_run"] * getattr(options, "dry_run", False)):
            raise UsageError(
                f"`{flag_of(name)}` is for --on kubernetes", "add that, or leave it out"
            )
        return None
    return kubernetes_target.target_of(options, backends, given)


def runner_pod_for(
    options: argparse.Namespace,
    target: Target | None,
    project: Project,
    compiled: Compiled,
    only: tuple[str, ...] = (),
) -> AbstractContextManager[None]:
    """Return the context in which the backend's sessions run, which is empty without a target."""
    if target is None:
        return nullcontext()
    return kubernetes_target.pod_for(options, target, project, Selection(compiled, only))
