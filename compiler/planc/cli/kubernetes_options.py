"""The options of the backend `kubernetes`, which `run`, `mutate` and `hunt` share.

They exist only on the command line. A pull request can change plans and planc.yaml, and must not
be able to choose the cluster, the namespace or the opt-ins.
"""

from __future__ import annotations

import argparse
import importlib.util
import os
import re
from collections.abc import Collection
from contextlib import AbstractContextManager, nullcontext
from pathlib import Path
from typing import TYPE_CHECKING, Any

from planc.cli.arguments import Parser
from planc.cli.console import print_line
from planc.errors import UsageError, flag_of
from planc.execution.runner.selection import Selection
from planc.optional.kubernetes.target import BACKEND, Target
from planc.project.host_capabilities import require_backend

if TYPE_CHECKING:
    from planc.optional.kubernetes.plan_usage import PlanUsage
    from planc.project.project import Compiled, Project

_OPTIONS = (
    "context", "namespace", "image", "image_pull_secret", "adopt", "allow_drain",
    "allow_host_access", "env", "runner_pod",
)  # fmt: skip
_UNSUPPORTED = {
    "pdb": "the runner pod has no terminal",
    "dask": "the scenarios run in the runner pod",
    "watch": "a saved file must not start faults in a cluster",
    "source": "the nodes run the code of their images",
}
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


def require_extra() -> None:
    if not all(map(importlib.util.find_spec, ("aiohttp", "kubernetes_asyncio"))):
        from planc_host.program_lookup import install_extra

        raise UsageError("the extra `kubernetes` is not installed", install_extra("kubernetes"))


def read_target(options: argparse.Namespace, backends: Collection[str]) -> Target | None:
    """Return the target, or None if the command does not use the backend. Raises UsageError."""
    given = [name for name in _OPTIONS if getattr(options, name)]
    if BACKEND not in backends:
        for name in (*given, *["dry_run"] * getattr(options, "dry_run", False)):
            raise UsageError(
                f"`{flag_of(name)}` is for --on kubernetes", "add that, or leave it out"
            )
        return None
    for backend in backends:
        require_backend(backend)
    if missing := [
        flag_of(name) for name in ("context", "namespace", "image") if name not in given
    ]:
        raise UsageError(
            f"--on kubernetes needs {', '.join(missing)}",
            "planc never uses the current context or its namespace; "
            "`planc kubernetes image` builds the image",
        )
    for name, reason in _UNSUPPORTED.items():
        if getattr(options, name, None):
            raise UsageError(
                f"`{flag_of(name)}` does not work on kubernetes: {reason}", "leave it out"
            )
    if str(options.n or 1) not in ("0", "1"):
        raise UsageError(
            "scenarios on kubernetes share a namespace, so they run one at a time",
            "use `-n 1`, or start several commands with different namespaces",
        )
    require_extra()
    arguments: list[str] = []
    for name in given:
        value = getattr(options, name)
        for each in value if isinstance(value, list) else [value]:
            arguments += [flag_of(name)] if each is True else [flag_of(name), str(each)]
    return Target(
        context=options.context,
        namespace=options.namespace,
        image=options.image,
        image_pull_secret=options.image_pull_secret or "",
        adopt=options.adopt,
        allow_drain=options.allow_drain,
        allow_host_access=options.allow_host_access,
        variables=options.env,
        pod_overrides=_read_overrides(options.runner_pod) if options.runner_pod else {},
        arguments=arguments,
    )


def _read_overrides(path: Path) -> dict[str, Any]:
    import yaml

    example = 'write it as: {spec: {nodeSelector: {pool: "tests"}}}'
    try:
        content = yaml.load(path.read_bytes(), yaml.SafeLoader)
    except yaml.YAMLError as error:
        mark = getattr(error, "problem_mark", None)
        raise UsageError(
            f"{path}{f':{mark.line + 1}' if mark else ''}: invalid YAML", example
        ) from None
    if not isinstance(content, dict) or not all(
        isinstance(value, dict) if name in ("metadata", "spec") else name in ("apiVersion", "kind")
        for name, value in content.items()
    ):
        raise UsageError(f"{path} is not a part of a pod, with `metadata` or `spec`", example)
    return content


def usage_of(
    options: argparse.Namespace, target: Target, project: Project, selection: Selection
) -> PlanUsage:
    from planc.optional.kubernetes.plan_usage import plan_usage

    k, tags = getattr(options, "k", None), getattr(options, "m", None)
    return plan_usage(project, selection, adopt=target.adopt, k=k, tags=tags)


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
    from planc.optional.kubernetes.runner_pod import runner_pod

    selection = Selection(compiled, only)
    usage = usage_of(options, target, project, selection)
    if not usage.scenarios:
        # pytest decides what `-k` selects, and also matches the names of folders.
        usage = usage_of(argparse.Namespace(), target, project, selection)
    return runner_pod(project, target, usage, print_line)
