"""The `planc doctor` command, which reports the backends that are available on this host.

The runtime probes the host. It does so in a fresh process, because the probes fork and require a
single thread.
"""

import subprocess
from collections.abc import Sequence

from planc.cli import engine_options
from planc.cli.arguments import Parser
from planc.exit_status import FINDINGS
from planc.project.host_capabilities import DOCTOR, PORTABLE_DOCTOR, doctor_command
from planc_host.platform_support import runs_natively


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
    engine_options.add_option(parser)
    options = parser.read(arguments)
    module = DOCTOR if runs_natively("local") else PORTABLE_DOCTOR
    command = doctor_command(module, options.format, options.allow_remote_engine)
    return subprocess.run(command, check=False).returncode
