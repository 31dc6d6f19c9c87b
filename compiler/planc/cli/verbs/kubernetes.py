"""The command `planc kubernetes`: builds the runner image, prints the Role and cleans up."""

from __future__ import annotations

import argparse
import shutil
import sys
from collections.abc import Sequence
from pathlib import Path

from planc.cli.arguments import Parser, one_of
from planc.errors import UsageError
from planc.exit_status import CLEAN

ACTIONS = ("image",)


def main(arguments: Sequence[str]) -> int:
    options = _parser().read(arguments)
    return {"image": _image}[options.action](options)


def _parser() -> Parser:
    parser = Parser(
        "kubernetes",
        "Prepare a Kubernetes cluster for `planc run --on kubernetes`, or clean up after a run.",
        examples=["planc kubernetes image --image registry.example/planc:1 --with redis"],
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
    return parser


def _require(options: argparse.Namespace, *names: str) -> None:
    for name in names:
        if not getattr(options, name):
            raise UsageError(
                f"`planc kubernetes {options.action}` needs `--{name}`",
                "see `planc kubernetes --help`",
            )


def _image(options: argparse.Namespace) -> int:
    from planc.runner_image.builder import build_image
    from planc.runner_image.packages import read_requirements

    _require(options, "image")
    listed = [each for path in options.requirements for each in read_requirements(path)]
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
