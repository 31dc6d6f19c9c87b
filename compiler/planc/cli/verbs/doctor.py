"""The `planc doctor` command, which reports the backends that are available on this host.

The runtime probes the host. It does so in a fresh process, because the probes fork and require a
single thread.
"""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Sequence

from planc.cli.arguments import Parser
from planc.exit_status import FINDINGS
from planc_vocabulary.platform_support import runs_natively

MODULE = "planc_runtime.doctor"
PORTABLE_MODULE = "planc_runtime.portable_doctor"


def main(arguments: Sequence[str]) -> int:
    parser = Parser(
        "doctor",
        "Report which backends are available on this host, and how to fix those that are not.",
        examples=["planc doctor"],
        statuses={FINDINGS: "the backend `local` cannot inject network faults on this host"},
    )
    parser.add_argument(
        "--format",
        "--output-format",
        choices=("text", "json"),
        default="text",
        help="output format (default: text)",
    )
    options = parser.read(arguments)
    module = MODULE if runs_natively("local") else PORTABLE_MODULE
    command = [sys.executable, "-m", module, "--format", options.format]
    return subprocess.run(command, check=False).returncode
