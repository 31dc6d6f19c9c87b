"""The target that the options of `--on kubernetes` name, and its runner pod."""

import argparse
import importlib.util
from collections.abc import Collection
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any

lazy import yaml

from planc.cli.console import print_line
from planc.errors import UsageError, flag_of
from planc.execution.remote.kubernetes.target import Target
from planc.execution.runner.selection import Selection
from planc.project.host_capabilities import require_backend
from planc_host.text_files import SAVE_AS_UTF8, NotText, decode_text
lazy from planc.cli.output.kubernetes_dry_run import show_dry_run
lazy from planc.execution.remote.kubernetes.plan_usage import PlanUsage, plan_usage
lazy from planc.execution.remote.kubernetes.runner_pod import runner_pod
lazy from planc.project.project import Project
lazy from planc_host.program_lookup import install_extra

_UNSUPPORTED = {
    "pdb": "the runner pod has no terminal",
    "dask": "the scenarios run in the runner pod",
    "watch": "a saved file must not start faults in a cluster",
    "source": "the nodes run the code of their images",
}


def require_extra() -> None:
    if not all(map(importlib.util.find_spec, ("aiohttp", "kubernetes_asyncio"))):
        raise UsageError("the extra `kubernetes` is not installed", install_extra("kubernetes"))


def target_of(
    options: argparse.Namespace, backends: Collection[str], given: Collection[str]
) -> Target:
    """`given` has the names of the options that are set. Raises UsageError."""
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
    example = 'write it as: {spec: {nodeSelector: {pool: "tests"}}}'
    try:
        content = yaml.load(decode_text(path.read_bytes()), yaml.SafeLoader)
    except NotText as error:
        raise UsageError(f"{path}:{error.line}: the file {error}", SAVE_AS_UTF8) from None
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


def _usage_of(
    options: argparse.Namespace, target: Target, project: Project, selection: Selection
) -> PlanUsage:
    k, tags = getattr(options, "k", None), getattr(options, "m", None)
    return plan_usage(project, selection, adopt=target.adopt, k=k, tags=tags)


def dry_run(
    options: argparse.Namespace, target: Target, project: Project, selection: Selection
) -> int:
    return show_dry_run(project, target, _usage_of(options, target, project, selection))


def pod_for(
    options: argparse.Namespace, target: Target, project: Project, selection: Selection
) -> AbstractContextManager[None]:
    usage = _usage_of(options, target, project, selection)
    if not usage.scenarios:
        # pytest decides what `-k` selects, and also matches the names of folders.
        usage = _usage_of(argparse.Namespace(), target, project, selection)
    return runner_pod(project, target, usage, print_line)
