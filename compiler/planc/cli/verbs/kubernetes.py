"""The command `planc kubernetes`: builds the runner image, prints the Role and cleans up."""

import argparse
import shutil
import sys
from collections.abc import Sequence
from pathlib import Path
lazy import asyncio

lazy import yaml

from planc.cli import kubernetes_options
from planc.cli.arguments import Parser, one_of
from planc.cli.console import print_line
from planc.cli.kubernetes_target import require_extra
from planc.errors import UsageError
from planc.exit_status import CLEAN
lazy from planc.execution.remote.kubernetes.clean import clean
lazy from planc.execution.remote.kubernetes.manifests import user_role
lazy from planc.execution.remote.kubernetes.target import Target
lazy from planc.execution.remote.runner_image.builder import build_image
lazy from planc.execution.remote.runner_image.packages import read_requirements
lazy from planc.execution.runner.report_dir import as_usage_error
lazy from planc_runtime.kubernetes_api.permissions import BASIC_FEATURES

ACTIONS = {
    "image": ("image", "output", "packages", "requirements", "program", "minimal"),
    "role": ("namespace", "deploy", "allow_drain", "user", "group", "service_account"),
    "clean": ("context", "namespace", "dry_run"),
}
"""The actions, each with the options that it accepts."""


def main(arguments: Sequence[str]) -> int:
    parser = _parser()
    options = parser.read(arguments)
    for name, value in vars(options).items():
        if name not in ("action", *ACTIONS[options.action]) and value != parser.get_default(name):
            flag = "--with" if name == "packages" else f"--{name.replace('_', '-')}"
            raise UsageError(
                f"`planc kubernetes {options.action}` has no option `{flag}`",
                "see `planc kubernetes --help`",
            )
    return {"image": _image, "role": _role, "clean": _clean}[options.action](options)


def _parser() -> Parser:
    parser = Parser(
        "kubernetes",
        "Prepare a Kubernetes cluster for `planc run --on kubernetes`, or clean up after a run.",
        examples=[
            "planc kubernetes image --image registry.example/planc:1 --with redis",
            "planc kubernetes role --namespace staging --user ci | kubectl apply -f -",
            "planc kubernetes clean --context test --namespace staging",
        ],
    )
    parser.add_argument(
        "action", type=one_of("action", ACTIONS), metavar="ACTION", help=", ".join(ACTIONS)
    )
    parser.section("image: build the image of the runner and the agents from this installation")
    option = parser.option
    option("--image", metavar="NAME:TAG", help="the name of the image in your registry")
    option("--output", type=Path, default=Path("planc-image.tar"), metavar="FILE",
           help="the archive to write (default: planc-image.tar)")  # fmt: skip
    option("--with", dest="packages", action="append", default=[], metavar="PACKAGE",
           help="include an installed Python package and its dependencies; repeatable")  # fmt: skip
    option("--requirements", type=Path, action="append", default=[], metavar="FILE",
           help="include the installed packages that this file lists; repeatable")  # fmt: skip
    option("--program", action="append", default=[], metavar="NAME",
           help="include a program of this host; repeatable (default: helm)")  # fmt: skip
    option("--minimal", action="store_true",
           help="leave out the installed extras of planc, such as `sql` and `grpc`")  # fmt: skip
    parser.section("role: print the Role that a user of a namespace needs, as YAML")
    option("--deploy", action="store_true", help="add the permissions for charts and manifests")
    option("--allow-drain", action="store_true", help="add a ClusterRole for draining nodes")
    for kind in ("user", "group", "service-account"):
        option(f"--{kind}", action="append", default=[], metavar="NAME",
               help=f"bind it to this {kind.replace('-', ' ')}; repeatable")  # fmt: skip
    parser.section("clean: undo and remove what a lost run has left in a namespace")
    option("--dry-run", action="store_true", help="list the steps, and change nothing")
    parser.section("role and clean")
    kubernetes_options.add_cluster_options(parser)
    return parser


def _require(options: argparse.Namespace, *names: str) -> None:
    for name in names:
        if not getattr(options, name):
            raise UsageError(
                f"`planc kubernetes {options.action}` needs `--{name}`",
                "see `planc kubernetes --help`",
            )


def _image(options: argparse.Namespace) -> int:
    _require(options, "image")
    require_extra()
    listed = [*read_requirements(path) for path in options.requirements]
    programs = [*options.program, *(["helm"] if shutil.which("helm") else [])]
    packages = build_image(
        options.image,
        options.output,
        requirements=[*options.packages, *listed],
        programs=programs,
        client_extras=not options.minimal,
    )
    if not any(Path(each).name == "helm" for each in programs):
        print("warning: helm is not on PATH, so this image cannot deploy charts", file=sys.stderr)
    size = options.output.stat().st_size / 1e6
    print(f"wrote {options.output}: {options.image}, {size:.0f} MB, {len(packages) + 1} packages")
    print(f"push it with: docker load --input {options.output} && docker push {options.image}")
    return CLEAN


def _role(options: argparse.Namespace) -> int:
    _require(options, "namespace")
    subjects = [
        {"apiGroup": "rbac.authorization.k8s.io", "kind": kind, "name": name}
        for kind, names in (("User", options.user), ("Group", options.group))
        for name in names
    ]
    for namespace, _, name in (each.rpartition("/") for each in options.service_account):
        namespace = namespace or options.namespace
        subjects.append({"kind": "ServiceAccount", "name": name, "namespace": namespace})
    features = {*BASIC_FEATURES, *["deploy"] * options.deploy, *["drain"] * options.allow_drain}
    objects = user_role(options.namespace, features, subjects)
    print(yaml.safe_dump_all(objects, sort_keys=False, default_flow_style=None), end="")
    return CLEAN


def _clean(options: argparse.Namespace) -> int:
    _require(options, "context", "namespace")
    require_extra()
    target = Target(context=options.context, namespace=options.namespace)
    with as_usage_error():
        asyncio.run(clean(target, print_line, dry_run=options.dry_run))
    return CLEAN
