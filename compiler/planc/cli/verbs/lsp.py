"""The command `planc lsp`: runs the language server over standard input and output."""

from collections.abc import Sequence

from planc.cli.arguments import Parser
from planc.cli.crash_report import version
from planc.errors import UsageError
from planc_host.program_lookup import install_extra


def main(arguments: Sequence[str]) -> int:
    parser = Parser(
        "lsp",
        "Run the language server over standard input and output. An editor starts this command.",
        examples=["planc lsp"],
    )
    parser.add_argument(
        "--stdio", action="store_true", help="ignored; accepted because editors pass it"
    )
    parser.read(arguments)
    try:
        # This fails without the extra `lsp`.
        from planc.tools.lsp.stdio_server import serve  # noqa: PLC0415
    except ModuleNotFoundError as error:
        if (error.name or "").partition(".")[0] not in ("pygls", "lsprotocol"):
            raise
        raise UsageError(
            "the language server needs pygls", f"install it: {install_extra('lsp')}"
        ) from error
    return serve(version())
